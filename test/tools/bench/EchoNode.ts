/**
 * A minimal echo node that replies at once.
 */
interface Request {
  readonly src: string
  readonly dest: string
  readonly body: { readonly type: string; readonly msg_id: number; readonly echo?: string }
}

let rest = ""

process.stdin.setEncoding("utf8")
process.stdin.on("data", (chunk) => {
  const lines = (rest + chunk).split("\n")
  rest = lines.pop() ?? ""
  let answers = ""
  for (const line of lines) {
    const { body, dest, src }: Request = JSON.parse(line)
    const answer = { type: `${body.type}_ok`, echo: body.echo, in_reply_to: body.msg_id }
    answers += `${JSON.stringify({ src: dest, dest: src, body: answer })}\n`
  }
  process.stdout.write(answers)
})
