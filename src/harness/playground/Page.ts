/**
 * The playground: a page that simulates clusters in the browser. It is one HTML file that needs no network.
 *
 * The form of its settings is made from the descriptions that the flags of the command line are made from.
 */
import engine from "../../../build/page/Worker.js.txt"
import licences from "../../../build/page/PlaygroundLicences.txt"
import program from "../../../build/page/Play.js.txt"
import style from "../../../build/page/Playground.css.txt"
import * as Record from "effect/Record"
import * as Settings from "../../gossip/Settings.ts"
import { document, escape } from "../report/page/Html.ts"
import * as Scenario from "../drivers/Scenario.ts"
import * as Address from "./Address.ts"
import { flagOf, msPerUnit } from "./Flags.ts"
import { type Scene, scenes } from "./Scenes.ts"

const { defaults, ranges } = Scenario

const labelled = (label: string, input: string): string => `<label>${input} ${escape(label)}</label>`

/** A number of a scenario. `most` is as much as a browser can draw, where a scenario may have more. */
const number = (name: keyof typeof ranges, label: string, most = Infinity): string => {
  const { isInteger, maximum, minimum } = ranges[name]
  const unit = msPerUnit[name] ?? 1
  return labelled(
    label,
    `<input type="number" name="${flagOf(name)}" value="${defaults[name] / unit}" min="${minimum / unit}" ` +
      `max="${Math.min(most, maximum / unit)}" step="${isInteger ? 1 : "any"}" required>`
  )
}

/** A setting of the nodes. If it is left empty, the profile decides. */
const setting = (name: Settings.Name): string => {
  const { meaning, range } = Settings.descriptions[name]
  return labelled(
    meaning,
    `<input type="number" name="${flagOf(name)}" min="${range.minimum}" max="${range.maximum}" ` +
      `step="${range.isInteger ? 1 : "any"}" placeholder="as in the profile">`
  )
}

const options = (values: ReadonlyArray<string>): string => values.map((value) => `<option>${value}</option>`).join("")

const settings = `<form id="settings">
${labelled("Profile", `<select name="profile">${options(Settings.profileNames)}</select>`)}
${number("node_count", "nodes", 200)}
${number("latency", "ms from node to node")}
${number("rate", "requests a second, half of them reads")}
${number("time_limit", "seconds for which clients work")}
${number("seed", "Seed: another one, another run")}
<fieldset><legend>Faults that come and go by chance</legend>
${Scenario.faults.map((fault) => `<label><input type="checkbox" name="nemesis" value="${fault}"> ${fault}</label>`).join("\n")}
${number("nemesis_interval", "seconds on, and then off, on average")}
</fieldset>
<details><summary>Settings of the nodes</summary>
${Record.keys(Settings.descriptions).map(setting).join("\n")}
</details>
<button>Simulate</button>
</form>`

const scene = (one: Scene): string => `<li><a href="#${escape(Address.write(one))}">${escape(one.title)}</a>
<p>${escape(one.story)} <strong>Try it:</strong> ${escape(one.task)}</p></li>`

/** The page as HTML. */
export const page = (): string =>
  document(
    "Gossip playground",
    `<header>
<h1>Gossip playground</h1>
<p>What a client broadcasts at one node shall reach all of them. Let time go on, stop at any moment, click a node, and break it.</p>
</header>
<ol id="scenes">
${scenes.map(scene).join("\n")}
</ol>
<p class="gist" id="gist" role="status">Simulating</p>
<div id="viewer"></div>
<section><h2>The script of this run</h2>
<p>Each thing that was done by hand is a line: when, in ms, what, and at which node.</p>
<ol id="script"></ol>
<p>The address of this page repeats the run for anybody. So does this command, if <code>script.txt</code> has these lines:</p>
<pre id="command"></pre>
</section>
<section><h2>Another cluster</h2>
${settings}
</section>
<footer>
<p>The page simulates real nodes in virtual time. It sends nothing to anybody.</p>
<details><summary>Licences</summary><pre>${escape(licences)}</pre></details>
</footer>
<script type="text/plain" id="engine">${engine}</script>`,
    { programs: [program], style, policy: "; worker-src blob:" }
  )
