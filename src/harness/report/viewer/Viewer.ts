/**
 * The viewer of a run: three diagrams (timeline, space-time diagram, cluster) and their mouse and keyboard handlers.
 *
 * It redraws whenever it is given a new recording in columnar form, which may come from an HTML report or from the
 * playground.
 */
import { type Columns, type Recording, unpack } from "../recording/Recording.ts"
import { holdings } from "../recording/Knowledge.ts"
import { formatTrace } from "../recording/ValueTrace.ts"
import { positionOf, timeAt } from "./Axis.ts"
import * as Captions from "./Captions.ts"
import * as ViewState from "./ViewState.ts"
import * as Cluster from "./Cluster.ts"
import { dotCount } from "./Dots.ts"
import { layout } from "./Layout.ts"
import * as Timeline from "./Timeline.ts"
import { html } from "./Svg.ts"
import { seconds } from "../recording/Time.ts"
import * as Sentences from "./Sentences.ts"
import * as SpaceTime from "./SpaceTime.ts"
import * as States from "./States.ts"

/** Fetches the text of a message by its index in the columns, or a note on where to find it. */
export type TextOf = (message: number) => Promise<string>

/** Controls that the playground adds to the cluster diagram, to act on nodes. */
export interface Tools {
  readonly element: HTMLElement
  /** Says what the user's actions have led to. */
  readonly status: HTMLElement
  /** Chooses the node to act on, with an option for each node. The diagram marks that node, and a click chooses it. */
  readonly node: HTMLSelectElement
  /** The time at which playback pauses, in µs. */
  readonly breakpoint: () => number
  /** Called when the displayed time or the chosen node has changed. */
  readonly update: () => void
}

/** What a viewer needs from its page. */
export interface Options {
  readonly textOf: TextOf
  /** Called when a dot or a time range has been selected. `isDefault`: the viewer would choose this dot itself. */
  readonly onSelect: (state: ViewState.ViewState, isDefault: boolean) => void
  readonly tools?: Tools
}

/** A mounted viewer. */
export interface Viewer {
  /**
   * Draws a run, and selects the dot with this index. With `"same"`, the run is a modified version of the displayed
   * run, and the selection is kept. Without such a dot, the viewer chooses one.
   */
  readonly draw: (columns: Columns, dot?: number | "same") => void
  /** Selects a time range, or with undefined the dot again. */
  readonly selectRange: (range: ViewState.ViewState["range"]) => void
  /** The displayed time, in µs. */
  readonly moment: () => number
  /**
   * Starts playback at a time in µs, and selects the value that a client broadcast then, if any. If its node already
   * had that value, there is nothing to watch: the viewer stays at that time, and returns the value as JSON.
   */
  readonly watch: (moment: number) => string | undefined
}

/** How much of a message's text is shown. */
const maxTextChars = 10_000

/** The most that playback advances between two frames. */
const maxFrameSeconds = 0.1

/** How far the pointer must move for a click to become a drag. */
const dragThresholdPx = 6

/** The pointer's coordinates relative to an element. */
const pointerPosition = ({ clientX, clientY }: MouseEvent, element: Element): readonly [x: number, y: number] => {
  const { left, top } = element.getBoundingClientRect()
  return [clientX - left, clientY - top]
}

/** Everything on display: the recording, the state and the diagrams. */
interface View {
  readonly recording: Recording
  readonly state: ViewState.ViewState
  readonly timeline: Timeline.TimelineDiagram
  /** Undefined if nothing is selected. */
  readonly trace: SpaceTime.SpaceTimeDiagram | undefined
  readonly cluster: Cluster.ClusterDiagram
}

/** Mounts a viewer in an element. */
export const mount = (container: HTMLElement, { onSelect, textOf, tools }: Options): Viewer => {
  const parts = layout(tools)
  const { cluster, timeline, trace } = parts
  container.replaceChildren(...parts.sections)
  const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)")
  let view: View | undefined
  let defaultDot = 0
  let stateTable: States.StateTable | undefined
  /**
   * The cached width of a diagram. Reading it from the DOM after each change would force a layout that takes longer
   * than the change.
   */
  let width = 0

  /** Updates the parts that depend on the displayed time, and highlights the selection. */
  const move = ({ state, recording, ...diagrams }: View): void => {
    diagrams.timeline.show(state)
    diagrams.trace?.show(state)
    stateTable?.show(state.moment)
    const holderCount = diagrams.cluster.show(state, tools?.node.selectedIndex)
    cluster.coverage.textContent = Captions.coverage(recording, state, holderCount)
    cluster.play.textContent = state.isPlaying ? "Pause" : "Play"
    cluster.scrubber.value = String(positionOf(ViewState.playbackAxis(state.scene), state.moment))
    cluster.scrubber.setAttribute("aria-valuetext", seconds(state.moment, 10_000))
    cluster.time.textContent = seconds(state.moment, 10_000)
    cluster.faults.textContent = Captions.faults(recording, state)
    tools?.update()
  }

  /** Announces the selected message to screen readers. */
  const announceMessage = (recording: Recording, state: ViewState.ViewState): void => {
    const { message } = state
    const all = ViewState.selectableMessages(state)
    trace.diagram.setAttribute("aria-valuemax", String(all.length))
    trace.diagram.setAttribute("aria-valuenow", String(message === undefined ? 0 : all.indexOf(message) + 1))
    trace.diagram.setAttribute("aria-valuetext", message === undefined ? "none" : Captions.message(recording, message))
  }

  /** Draws everything that depends on the scene. */
  const draw = (
    recording: Recording,
    state: ViewState.ViewState,
    drawn: Timeline.TimelineDiagram | undefined
  ): void => {
    const hasTrace = state.range !== undefined || state.dot < dotCount(recording)
    trace.section.hidden = !hasTrace
    const timelineDiagram = drawn ?? Timeline.draw(recording, width)
    view = {
      recording,
      state,
      timeline: timelineDiagram,
      trace: hasTrace ? SpaceTime.draw(recording, state, width) : undefined,
      cluster: Cluster.draw(recording, state, width)
    }
    timeline.diagram.replaceChildren(timelineDiagram.diagram)
    trace.diagram.replaceChildren(...(view.trace === undefined ? [] : [view.trace.diagram]))
    cluster.diagram.replaceChildren(view.cluster.diagram)

    timeline.fault.textContent = ""
    trace.fault.textContent = ""
    timeline.caption.textContent = Captions.timeline(recording, timelineDiagram)
    const isValue = state.range === undefined && state.dot in recording.values
    trace.request.hidden = state.range !== undefined || isValue
    trace.request.textContent = recording.operations[state.dot]?.content ?? ""
    trace.title.textContent = Captions.title(recording, state)
    trace.words.replaceChildren(...(isValue ? Sentences.render(formatTrace(recording, state.dot)) : []))
    trace.terms.textContent = isValue ? Captions.terms(recording, state.dot) : ""
    trace.legend.textContent = view.trace === undefined ? "" : Captions.spaceTime(recording, state, view.trace)
    cluster.caption.textContent = Captions.cluster(recording, state, tools !== undefined)
    cluster.diagram.setAttribute("aria-label", cluster.caption.textContent)
    cluster.scrubber.max = String(ViewState.playbackAxis(state.scene).at(-1)?.right ?? 0)
    timeline.diagram.setAttribute("aria-valuenow", String(state.dot))
    timeline.diagram.setAttribute("aria-valuetext", Captions.title(recording, state))
    announceMessage(recording, state)
    move(view)
    onSelect(state, state.dot === defaultDot)
  }

  let frame = 0
  /** Runs playback, one animation frame at a time. */
  const play = (before: number | undefined): void => {
    cancelAnimationFrame(frame)
    frame = requestAnimationFrame((now) => {
      // A hidden page gets no frames. The cap makes it resume where it was.
      const passed = Math.min(maxFrameSeconds, (now - (before ?? now)) / 1000)
      change((_, state) => ViewState.advance(state, passed, tools?.breakpoint()))
      if (view?.state.isPlaying === true) play(now)
    })
  }

  /** Applies a state transition, and redraws what it changed. */
  const change = (act: (recording: Recording, state: ViewState.ViewState) => ViewState.ViewState): void => {
    if (view === undefined) return
    const { state: before, recording } = view
    const state = act(recording, before)
    if (state.scene === before.scene) move((view = { ...view, state }))
    else draw(recording, state, view.timeline)
    if (state.message !== before.message) {
      announceMessage(recording, state)
      void showMessageText(recording, state.message)
    }
    if (state.isPlaying && !before.isPlaying) play(undefined)
  }

  const showMessageText = async (recording: Recording, message: number | undefined): Promise<void> => {
    trace.message.replaceChildren()
    if (message === undefined) return
    const about = Captions.message(recording, message)
    const text = await textOf(message)
    if (view?.state.message !== message) return
    const shown =
      text.length > maxTextChars
        ? `${text.slice(0, maxTextChars / 2)}…${text.slice(-maxTextChars / 2)} (${text.length} characters)`
        : text
    trace.message.replaceChildren(html("p", {}, about), html("pre", {}, shown))
  }

  const step = (by: 1 | -1) => change((recording, state) => ViewState.stepDot(recording, state, by))
  const next = () => change((_, state) => ViewState.nextEvent(state, tools?.breakpoint()))
  const toggle = () => (reducedMotion.matches ? next() : change((_, state) => ViewState.togglePlayback(state)))

  trace.previous.addEventListener("click", () => step(-1))
  trace.next.addEventListener("click", () => step(1))
  cluster.play.addEventListener("click", toggle)
  cluster.next.addEventListener("click", next)
  cluster.speed.addEventListener("change", () =>
    change((_, state) => ({ ...state, speed: Number(cluster.speed.value) }))
  )
  cluster.scrubber.addEventListener("input", () =>
    change((_, state) =>
      ViewState.seek(state, timeAt(ViewState.playbackAxis(state.scene), Number(cluster.scrubber.value)))
    )
  )

  let dragStartX: number | undefined
  timeline.diagram.addEventListener("pointerdown", (event) => {
    ;[dragStartX] = pointerPosition(event, timeline.diagram)
    timeline.diagram.setPointerCapture(event.pointerId)
  })
  timeline.diagram.addEventListener("pointermove", (event) => {
    const [x] = pointerPosition(event, timeline.diagram)
    if (dragStartX !== undefined && Math.abs(x - dragStartX) >= dragThresholdPx) view?.timeline.mark(dragStartX, x)
  })
  timeline.diagram.addEventListener("pointercancel", () => (dragStartX = undefined))
  timeline.diagram.addEventListener("pointerup", (event) => {
    const from = dragStartX
    dragStartX = undefined
    if (from === undefined || view === undefined) return
    const [x, y] = pointerPosition(event, timeline.diagram)
    const [first = 0, last = 0] = [from, x].toSorted((a, b) => a - b).map(view.timeline.timeAt)
    const fault = view.timeline.faultAt(x, y)
    const dot = view.timeline.dotAt(x, y)
    if (Math.abs(x - from) >= dragThresholdPx) {
      // A drag that stays outside the axis selects an empty range, which is ignored.
      change((recording, state) => (first < last ? ViewState.selectRange(recording, state, first, last) : state))
    } else if (fault !== undefined) timeline.fault.textContent = fault
    else if (dot !== undefined) change((recording, state) => ViewState.selectDot(recording, state, dot))
  })
  trace.diagram.addEventListener("click", (event) => {
    const [x, y] = pointerPosition(event, trace.diagram)
    const fault = view?.trace?.faultAt(x, y)
    trace.fault.textContent = fault ?? ""
    change((_, state) => ({ ...state, message: fault === undefined ? view?.trace?.messageAt(x, y) : undefined }))
  })

  const markChosenNode = () => view && move(view)
  cluster.diagram.addEventListener("click", (event) => {
    const node = view?.cluster.nodeAt(...pointerPosition(event, cluster.diagram))
    if (node === undefined || tools === undefined) return
    tools.node.selectedIndex = node
    markChosenNode()
  })
  tools?.node.addEventListener("change", markChosenNode)

  // Shortcuts apply when the focus is in the viewer or on the body, unless the focused element uses the key itself.
  document.addEventListener("keydown", (event) => {
    const { altKey, ctrlKey, key, metaKey, shiftKey, target } = event
    const isIn = (selector: string): boolean => target instanceof Element && target.closest(selector) !== null
    const isHere = target === document.body || (target instanceof Node && container.contains(target))
    if (!isHere || altKey || ctrlKey || metaKey) return
    // The time slider does not use the space key, so space still toggles playback while the slider has the focus.
    if (isIn("input, select") && !(key === " " && isIn("[type=range]"))) return
    const act = {
      ArrowLeft: () =>
        shiftKey ? change((recording, state) => ViewState.resizeRange(recording, state, -1)) : step(-1),
      ArrowRight: () => (shiftKey ? change((recording, state) => ViewState.resizeRange(recording, state, 1)) : step(1)),
      Escape: () => change((recording, state) => ViewState.selectDot(recording, state, state.dot)),
      " ": isIn("a, button, summary") ? undefined : toggle,
      ArrowUp: isIn("#trace") ? () => change((_, state) => ViewState.stepMessage(state, -1)) : undefined,
      ArrowDown: isIn("#trace") ? () => change((_, state) => ViewState.stepMessage(state, 1)) : undefined
    }[key]
    if (act === undefined) return
    event.preventDefault()
    act()
  })

  new ResizeObserver(() => {
    // A hidden element has no width.
    if (view === undefined || timeline.diagram.clientWidth === 0 || timeline.diagram.clientWidth === width) return
    width = timeline.diagram.clientWidth
    draw(view.recording, view.state, undefined)
  }).observe(container)

  return {
    draw: (columns, dot) => {
      const recording = unpack(columns)
      timeline.diagram.setAttribute("aria-valuemax", String(dotCount(recording) - 1))
      width = timeline.diagram.clientWidth
      defaultDot = ViewState.defaultDot(recording)
      const wanted = typeof dot === "number" && dot < dotCount(recording) ? dot : defaultDot
      const first = ViewState.selectDot(recording, { speed: Number(cluster.speed.value) }, wanted)
      // With tools, start at the beginning of the scene, where an action can still affect it.
      const begun =
        tools === undefined ? ViewState.showDefect(recording, first) : ViewState.seek(first, first.scene.span[0])
      trace.message.replaceChildren()
      stateTable = States.draw(recording, (moment) => change((_, state) => ViewState.resume(recording, state, moment)))
      parts.states.replaceChildren(...(stateTable?.elements ?? []))
      parts.states.hidden = stateTable === undefined
      const kept = dot === "same" ? view : undefined
      draw(
        recording,
        kept === undefined ? begun : ViewState.carryOver(recording, kept.state, kept.recording),
        undefined
      )
    },
    selectRange: (range) =>
      change((recording, state) => {
        if (range?.join() === state.range?.join()) return state
        return range === undefined
          ? ViewState.selectDot(recording, state, state.dot)
          : ViewState.selectRange(recording, state, ...range)
      }),
    moment: () => view?.state.moment ?? 0,
    watch: (moment) => {
      if (view === undefined) return undefined
      const { messages, nodeCount, values } = view.recording
      const request = messages.find(({ from, sent }) => sent === moment && from >= nodeCount)
      const dot = request?.carried[0] ?? -1
      const value = values[dot]
      const isRepeated = holdings(view.recording, dot).some(
        ({ from, node, to }) => node === request?.to && from < moment && moment < to
      )
      change((recording, state) => {
        const selected = value === undefined ? state : ViewState.selectDot(recording, state, dot)
        const goTo =
          value === undefined || isRepeated
            ? ViewState.resume(recording, selected, moment)
            : ViewState.seek(selected, moment)
        return { ...goTo, isPlaying: !isRepeated && !reducedMotion.matches }
      })
      return isRepeated ? value?.text : undefined
    }
  }
}
