/**
 * The viewer of a run: three pictures, one below the other, and what clicks and keys do to them.
 *
 * It draws from columns that are handed to it, as often as there are new ones, and does not know where they come from.
 */
import { type Columns, type Recording, unpack } from "../recording/Recording.ts"
import { tell } from "../recording/ValueTrace.ts"
import { placeOf, timeAt } from "./Axis.ts"
import * as Captions from "./Captions.ts"
import * as Choice from "./Choice.ts"
import * as Cluster from "./Cluster.ts"
import { layout } from "./Layout.ts"
import * as Run from "./Run.ts"
import { html } from "./Svg.ts"
import { seconds } from "./Time.ts"
import * as Way from "./Way.ts"

/** The text of a message, by its place in the columns; or where to find it. */
export type TextOf = (message: number) => Promise<string>

/** What is added to the picture of the cluster, by which somebody does something to it. */
export interface Tools {
  readonly element: HTMLElement
  /** Is called with the name of a node that was clicked. */
  readonly pick: (node: string) => void
}

/** A viewer in a page. */
export interface Viewer {
  /** Draws a run. What was chosen stays so if this is the same run, somewhat changed. */
  readonly draw: (columns: Columns, isSame?: boolean) => void
  /** The moment that it shows, in µs. */
  readonly moment: () => number
  /** Lets time go on from this moment, and chooses the value that a client broadcast then, if there is one. Times in µs. */
  readonly watch: (moment: number) => void
}

/** So many sentences on the way of a value are shown at once. */
const maxSentences = 5

/** The longest text of a message that is shown, in characters. */
const maxText = 10_000

/** The longest time between two frames that counts, in s. */
const longestFrame = 0.1

/** How far a pointer moves at least when it drags, in pixels. */
const dragFrom = 6

const list = (sentences: ReadonlyArray<string>): HTMLElement =>
  html("ul", {}, ...sentences.map((sentence) => html("li", {}, sentence)))

const sentences = (all: ReadonlyArray<string>): ReadonlyArray<HTMLElement> =>
  all.length <= maxSentences + 1
    ? [list(all)]
    : [
        list(all.slice(0, maxSentences)),
        html("details", {}, html("summary", {}, `${all.length - maxSentences} more`), list(all.slice(maxSentences)))
      ]

/** Where a pointer is in an element, from the left and from the top. */
const within = ({ clientX, clientY }: MouseEvent, element: Element): readonly [x: number, y: number] => {
  const { left, top } = element.getBoundingClientRect()
  return [clientX - left, clientY - top]
}

/** What is drawn: a run, what is chosen of it, and its pictures. */
interface View {
  readonly recording: Recording
  readonly choice: Choice.Choice
  readonly run: Run.RunPicture
  /** Undefined where there is nothing whose way could be seen. */
  readonly way: Way.WayPicture | undefined
  readonly cluster: Cluster.ClusterPicture
}

/** Puts a viewer into an element. */
export const mount = (place: HTMLElement, textOf: TextOf, tools?: Tools): Viewer => {
  const parts = layout(tools?.element)
  const { cluster, run, way } = parts
  place.replaceChildren(...parts.sections)
  const isStill = matchMedia("(prefers-reduced-motion: reduce)")
  let view: View | undefined
  /** The width of a picture. To ask for it again after each change would take longer than the change. */
  let width = 0

  /** Moves what moves with time, and marks what is chosen. */
  const move = ({ choice, recording, ...pictures }: View): void => {
    pictures.run.show(choice)
    pictures.way?.show(choice)
    pictures.cluster.show(choice)
    cluster.play.textContent = choice.isPlaying ? "Pause" : "Play"
    cluster.scrubber.value = String(placeOf(Choice.pace(choice.scene), choice.moment))
    cluster.scrubber.setAttribute("aria-valuetext", seconds(choice.moment, 10_000))
    cluster.time.textContent = seconds(choice.moment, 10_000)
    cluster.faults.textContent = Captions.faults(recording, choice)
  }

  /** Says which message is chosen. */
  const point = (recording: Recording, choice: Choice.Choice): void => {
    const { message } = choice
    const all = Choice.readable(choice)
    way.picture.setAttribute("aria-valuemax", String(all.length))
    way.picture.setAttribute("aria-valuenow", String(message === undefined ? 0 : all.indexOf(message) + 1))
    way.picture.setAttribute("aria-valuetext", message === undefined ? "none" : Captions.message(recording, message))
  }

  /** Draws everything that depends on the scene. */
  const draw = (recording: Recording, choice: Choice.Choice, drawn: Run.RunPicture | undefined): void => {
    const hasWay = choice.range !== undefined || (recording.isReadable && choice.dot in recording.values)
    way.section.hidden = !hasWay
    const whole = drawn ?? Run.draw(recording, width)
    view = {
      recording,
      choice,
      run: whole,
      way: hasWay ? Way.draw(recording, choice, width) : undefined,
      cluster: Cluster.draw(recording, choice, width)
    }
    run.picture.replaceChildren(whole.picture)
    way.picture.replaceChildren(...(view.way === undefined ? [] : [view.way.picture]))
    cluster.picture.replaceChildren(view.cluster.picture)

    run.caption.textContent = Captions.run(recording, whole)
    run.request.hidden = hasWay || !(choice.dot in recording.operations)
    run.request.textContent = Captions.title(recording, choice)
    run.content.hidden = run.request.hidden
    run.content.textContent = recording.operations[choice.dot]?.content ?? ""
    way.title.textContent = Captions.title(recording, choice)
    way.words.replaceChildren(...(choice.range === undefined ? sentences(tell(recording, choice.dot)) : []))
    way.terms.textContent = choice.range === undefined ? Captions.terms(recording, choice.dot) : ""
    way.legend.textContent = Captions.way(recording, choice)
    cluster.caption.textContent = Captions.cluster(recording, choice)
    cluster.picture.setAttribute("aria-label", Captions.cluster(recording, choice))
    cluster.scrubber.max = String(Choice.pace(choice.scene).at(-1)?.right ?? 0)
    run.picture.setAttribute("aria-valuenow", String(choice.dot))
    run.picture.setAttribute("aria-valuetext", Captions.title(recording, choice))
    point(recording, choice)
    move(view)
  }

  let frame = 0
  /** Lets time go on from frame to frame. */
  const play = (before: number | undefined): void => {
    cancelAnimationFrame(frame)
    frame = requestAnimationFrame((now) => {
      // A page that was hidden has no frames, and goes on where it was.
      const passed = Math.min(longestFrame, (now - (before ?? now)) / 1000)
      change((_, choice) => Choice.elapse(choice, passed))
      if (view?.choice.isPlaying === true) play(now)
    })
  }

  /** Does what a click or a key asks for. */
  const change = (act: (recording: Recording, choice: Choice.Choice) => Choice.Choice): void => {
    if (view === undefined) return
    const { choice: before, recording } = view
    const choice = act(recording, before)
    if (choice.scene === before.scene) move((view = { ...view, choice }))
    else draw(recording, choice, view.run)
    if (choice.message !== before.message) {
      point(recording, choice)
      void read(recording, choice.message)
    }
    if (choice.isPlaying && !before.isPlaying) play(undefined)
  }

  const read = async (recording: Recording, message: number | undefined): Promise<void> => {
    way.message.replaceChildren()
    if (message === undefined) return
    const about = Captions.message(recording, message)
    const text = await textOf(message)
    if (view?.choice.message !== message) return
    const shown = text.length > maxText ? `${text.slice(0, maxText)}… (${text.length} characters)` : text
    way.message.replaceChildren(html("p", {}, about), html("pre", {}, shown))
  }

  const step = (by: 1 | -1) => change((recording, choice) => Choice.step(recording, choice, by))
  const next = () => change((_, choice) => Choice.next(choice))
  const toggle = () => (isStill.matches ? next() : change((_, choice) => Choice.toggle(choice)))

  way.previous.addEventListener("click", () => step(-1))
  way.next.addEventListener("click", () => step(1))
  cluster.play.addEventListener("click", toggle)
  cluster.next.addEventListener("click", next)
  cluster.speed.addEventListener("change", () =>
    change((_, choice) => ({ ...choice, speed: Number(cluster.speed.value) }))
  )
  cluster.scrubber.addEventListener("input", () =>
    change((_, choice) => Choice.seek(choice, timeAt(Choice.pace(choice.scene), Number(cluster.scrubber.value))))
  )

  let dragged: number | undefined
  run.picture.addEventListener("pointerdown", (event) => {
    ;[dragged] = within(event, run.picture)
    run.picture.setPointerCapture(event.pointerId)
  })
  run.picture.addEventListener("pointermove", (event) => {
    const [x] = within(event, run.picture)
    if (dragged !== undefined && Math.abs(x - dragged) >= dragFrom) view?.run.mark(dragged, x)
  })
  run.picture.addEventListener("pointercancel", () => (dragged = undefined))
  run.picture.addEventListener("pointerup", (event) => {
    const from = dragged
    dragged = undefined
    if (from === undefined || view === undefined) return
    const [x, y] = within(event, run.picture)
    const [first = 0, last = 0] = [from, x].toSorted((a, b) => a - b).map(view.run.timeAt)
    const dot = view.run.dotAt(x, y)
    if (Math.abs(x - from) >= dragFrom) {
      // There is no time beside the picture.
      change((recording, choice) => (first < last ? Choice.over(recording, choice, first, last) : choice))
    } else if (dot !== undefined) change((recording, choice) => Choice.choose(recording, choice, dot))
  })
  way.picture.addEventListener("click", (event) =>
    change((_, choice) => ({ ...choice, message: view?.way?.messageAt(...within(event, way.picture)) }))
  )

  cluster.picture.addEventListener("click", (event) => {
    const node = view?.cluster.nodeAt(...within(event, cluster.picture))
    if (node !== undefined) tools?.pick(view?.recording.names[node] ?? "")
  })

  // Keys mean the same wherever one is in the viewer, or if one is nowhere, unless an element has a use of its own for them.
  document.addEventListener("keydown", (event) => {
    const { altKey, ctrlKey, key, metaKey, shiftKey, target } = event
    const isIn = (selector: string): boolean => target instanceof Element && target.closest(selector) !== null
    const isHere = target === document.body || (target instanceof Node && place.contains(target))
    if (!isHere || altKey || ctrlKey || metaKey) return
    // The scrubber has no use for the space key.
    if (isIn("input, select") && !(key === " " && isIn("[type=range]"))) return
    const act = {
      ArrowLeft: () => (shiftKey ? change((recording, choice) => Choice.widen(recording, choice, -1)) : step(-1)),
      ArrowRight: () => (shiftKey ? change((recording, choice) => Choice.widen(recording, choice, 1)) : step(1)),
      Escape: () => change((recording, choice) => Choice.choose(recording, choice, choice.dot)),
      " ": isIn("a, button, summary") ? undefined : toggle,
      ArrowUp: isIn("#way") ? () => change((_, choice) => Choice.readNext(choice, -1)) : undefined,
      ArrowDown: isIn("#way") ? () => change((_, choice) => Choice.readNext(choice, 1)) : undefined
    }[key]
    if (act === undefined) return
    event.preventDefault()
    act()
  })

  new ResizeObserver(() => {
    // What is hidden has no width.
    if (view === undefined || run.picture.clientWidth === 0 || run.picture.clientWidth === width) return
    width = run.picture.clientWidth
    draw(view.recording, view.choice, undefined)
  }).observe(place)

  return {
    draw: (columns, isSame = false) => {
      const recording = unpack(columns)
      run.picture.setAttribute("aria-valuemax", String(Choice.dots(recording).length - 1))
      width = run.picture.clientWidth
      const first = { ...Choice.first(recording), speed: Number(cluster.speed.value) }
      // Who can do something begins where something can still be done.
      const begun = tools === undefined ? first : Choice.seek(first, first.scene.span[0])
      way.message.replaceChildren()
      const kept = isSame ? view : undefined
      draw(recording, kept === undefined ? begun : Choice.renew(recording, kept.choice, kept.recording), undefined)
    },
    moment: () => view?.choice.moment ?? 0,
    watch: (moment) => {
      change((recording, choice) => {
        const { messages, nodeCount } = recording
        const dot = messages.find(({ from, sent }) => sent === moment && from >= nodeCount)?.carried[0]
        return dot === undefined
          ? Choice.resume(recording, choice, moment)
          : Choice.seek(Choice.choose(recording, choice, dot), moment)
      })
      if (!isStill.matches) change((_, choice) => Choice.toggle(choice))
    }
  }
}
