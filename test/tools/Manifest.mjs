/**
 * Checks the manifest in docs/OPERATIONS.md against the schema of the Kubernetes API. The argument is a folder in which `kubernetes-models`
 * and `yaml` are installed; they are too large to be among the project's packages.
 */
import assert from "node:assert/strict"
import { readFileSync } from "node:fs"
import { createRequire } from "node:module"
import process from "node:process"

const load = createRequire(`${process.argv[2]}/`)

const [, text = ""] =
  /^```yaml\n(.*?)^```/ms.exec(readFileSync("docs/OPERATIONS.md", "utf8")) ?? assert.fail("the page has no manifest")
for (const document of load("yaml").parseAllDocuments(text)) {
  const { apiVersion, kind, ...fields } = document.toJS()
  const { [kind]: Model } = load(`kubernetes-models/${apiVersion}`)
  new Model(fields).validate()
  assert.throws(() => new Model({ ...fields, spec: { selector: 1 } }).validate())
}
