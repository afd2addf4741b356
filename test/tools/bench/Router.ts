/**
 * The baseline router: the least work with which a Node.js program can send echo requests to nodes and read their
 * replies. It has no network model, services, faults or history.
 *
 * Arguments: the node program, the node count, requests per second, and the duration in ms. It prints the latency of
 * each reply, in ms.
 */
import { spawn } from "node:child_process"

const [, , program = "", count = "", rate = "", duration = ""] = process.argv

const latencies: Array<number> = []
const nodes = Array.from({ length: Number(count) }, (_, index) => {
  // Give it its own process group, as `test` does, because Linux shares the CPUs among groups.
  const child = spawn(program, { detached: true, stdio: ["pipe", "pipe", "ignore"] })
  const node = { name: `n${index}`, child, asked: 0 }
  let rest = ""
  child.stdout.setEncoding("utf8").on("data", (chunk) => {
    const lines = (rest + chunk).split("\n")
    rest = lines.pop() ?? ""
    for (const line of lines) {
      const { body }: { readonly body: { readonly type: string } } = JSON.parse(line)
      if (body.type === "echo_ok") latencies.push(performance.now() - node.asked)
      node.asked = 0
    }
  })
  return node
})

let id = 0
const ask = (node: (typeof nodes)[number], body: object) => {
  node.asked = performance.now()
  node.child.stdin.write(`${JSON.stringify({ src: "c1", dest: node.name, body: { ...body, msg_id: id++ } })}\n`)
}

const work = (due: number, until: number): void => {
  if (performance.now() < due) return void setTimeout(work, Math.round(due - performance.now()), due, until)
  const free = nodes.find(({ asked }) => asked === 0)
  if (free !== undefined) {
    nodes.push(...nodes.splice(nodes.indexOf(free), 1))
    ask(free, { type: "echo", echo: `Please echo ${id}` })
  }
  const wait = (Math.random() * 2000) / Number(rate)
  // As in `test`, a timer that is up to 2 ms late does not delay the next request.
  if (performance.now() < until) work(Math.max(due, performance.now() - 2) + wait, until)
  else {
    for (const { child } of nodes) child.kill("SIGKILL")
    console.log(JSON.stringify(latencies))
  }
}

const begin = () => {
  if (nodes.every(({ asked }) => asked === 0)) work(performance.now(), performance.now() + Number(duration))
  else setTimeout(begin, 10)
}

for (const node of nodes) ask(node, { type: "init", node_id: node.name, node_ids: nodes.map(({ name }) => name) })
begin()
