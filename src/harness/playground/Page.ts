/**
 * The playground: a page that simulates clusters in the browser. It is one self-contained HTML file.
 *
 * Its settings form is generated from the same descriptions as the command-line flags.
 */
import engine from "../../../build/page/Worker.js.txt"
import licences from "../../../build/page/PlaygroundLicences.txt"
import program from "../../../build/page/Play.js.txt"
import style from "../../../build/page/Playground.css.txt"
import * as Record from "effect/Record"
import * as Settings from "../../node/gossip/Settings.ts"
import { document, escape } from "../report/page/Html.ts"
import * as Scenario from "../drivers/Scenario.ts"
import * as Address from "./Address.ts"
import { flagOf, msPerUnit } from "../../node/text/FlagNames.ts"
import { maxNodes } from "./Limits.ts"
import { type Scene, scenes } from "./Scenes.ts"

const { defaults, ranges } = Scenario

const labelled = (label: string, input: string): string => `<label>${input} ${escape(label)}</label>`

/** A numeric input for a scenario field. `limit` lowers its maximum to what a browser can draw. */
const numberInput = (name: keyof typeof ranges, label: string, limit = Infinity): string => {
  const { isInteger, maximum, minimum } = ranges[name]
  const unit = msPerUnit[name] ?? 1
  return labelled(
    label,
    `<input type="number" name="${flagOf(name)}" value="${defaults[name] / unit}" min="${minimum / unit}" ` +
      `max="${Math.min(limit, maximum / unit)}" step="${isInteger ? 1 : "any"}" required>`
  )
}

/** An input for a node setting. If it is left empty, the profile's value applies. */
const settingInput = (name: Settings.Name): string => {
  const { meaning, range } = Settings.descriptions[name]
  return labelled(
    meaning,
    `<input type="number" name="${flagOf(name)}" min="${range.minimum}" max="${range.maximum}" ` +
      `step="${range.isInteger ? 1 : "any"}" placeholder="as in the profile">`
  )
}

const options = (values: ReadonlyArray<string>): string => values.map((value) => `<option>${value}</option>`).join("")

const settingsForm = `<form id="settings">
${labelled("Profile", `<select name="profile">${options(Settings.profileNames)}</select>`)}
${numberInput("node_count", "nodes", maxNodes)}
${numberInput("latency", "ms of latency between nodes")}
${numberInput("rate", "requests a second, half of them reads")}
${numberInput("time_limit", "seconds for which clients work")}
${numberInput("seed", "Seed: each gives a different run")}
<fieldset><legend>Random faults</legend>
${Scenario.faults.map((fault) => `<label><input type="checkbox" name="nemesis" value="${fault}"> ${fault}</label>`).join("\n")}
${numberInput("nemesis_interval", "seconds on, and then off, on average")}
</fieldset>
<details><summary>Settings of the nodes</summary>
${Record.keys(Settings.descriptions).map(settingInput).join("\n")}
</details>
${labelled("Keep the script of this run", '<input type="checkbox" id="keep-script" checked>')}
<button>Simulate</button>
</form>`

const encode = (flags: Address.Play["flags"]): string => escape(Address.write({ flags, script: [] }))

const link = (text: string, play: Address.Play, attributes = ""): string =>
  `<a href="#${escape(Address.write(play))}"${attributes}>${escape(text)}</a>`

const sceneItem = ({ description, flags, sceneFlags = {}, script, task, title, variants = {} }: Scene): string => {
  const others = Record.collect(variants, (text, changes) =>
    link(
      text,
      { flags: { ...flags, ...changes }, script },
      ` data-changes="${encode(changes)}" data-scene-flags="${encode(sceneFlags)}"`
    )
  )
  return `<li>${link(title, { flags, script })}
<p>${escape(description)} <strong>Try it:</strong> ${escape(task)}</p>
<div class="variants">${others.join(" ")}</div></li>`
}

/** The page as HTML. */
export const page = (): string =>
  document(
    "Gossip playground",
    `<header>
<h1>Gossip playground</h1>
<p>A value that a client broadcasts to one node must reach all of them. <span class="with-motion">Press Play, pause at any moment,</span><span class="without-motion">Step to any moment with Next event,</span> click a node, and break it.</p>
</header>
<ol id="scenes">
${scenes.map(sceneItem).join("\n")}
</ol>
<main>
<div id="viewer" class="empty"><div id="status"><p class="headline" id="headline" role="status">Simulating</p><button id="stop" type="button" hidden>Stop</button></div></div>
<section><h2>The script of this run</h2>
<p>Each of your actions is a line: the time in ms, the action, and the node.</p>
<ol id="script"></ol>
<p>The URL of this page reproduces the run. So does this command, with any lines above saved as <code>script.txt</code>:</p>
<pre id="command"></pre>
</section>
<section><h2>Another cluster</h2>
${settingsForm}
</section>
</main>
<footer>
<p>The page simulates real nodes in virtual time. It makes no network requests.</p>
<details><summary>Licences</summary><pre>${escape(licences)}</pre></details>
</footer>
<script type="text/plain" id="engine">${engine}</script>`,
    { programs: [program], style, policy: "; worker-src blob:" }
  )
