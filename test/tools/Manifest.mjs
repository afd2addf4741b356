/**
 * Checks the manifest in docs/service/OPERATIONS.md against the schema of the Kubernetes API. Copy this file to a
 * folder in which `kubernetes-models` and `yaml` are installed; they are too large to be among the project's packages.
 * Run it from the root of the checkout.
 */
import assert from "node:assert/strict"
import { readFileSync } from "node:fs"

/** @param {string} name A package that the type checker cannot see. */
const load = (name) => import(name)

const [, text = ""] =
  /^```yaml\n(.*?)^```/ms.exec(readFileSync("docs/service/OPERATIONS.md", "utf8")) ??
  assert.fail("the page has no manifest")
for (const document of (await load("yaml")).parseAllDocuments(text)) {
  const { apiVersion, kind, ...fields } = document.toJS()
  // oxlint-disable-next-line no-await-in-loop -- the manifest has only a few documents
  const { [kind]: Model } = await load(`kubernetes-models/${apiVersion}`)
  new Model(fields).validate()
  assert.throws(() => new Model({ ...fields, spec: { selector: 1 } }).validate())
}
