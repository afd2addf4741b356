/**
 * Restricts a component to the nodes that run it, in a cluster where some nodes do not. Those other nodes would answer
 * each of the component's messages with an error.
 */
import type { Env, Step } from "./Component.ts"

/**
 * Runs a transition of `component` with a membership list that has only the nodes that run the component. If some node
 * does not run it, a message to all nodes (`link.all`) is replaced by one message to each remaining peer.
 */
export const withParticipants = <State, Body>(
  component: string,
  env: Env,
  transition: (env: Env) => Step<State, Body>
): Step<State, Body> => {
  const { link, self } = env
  const others = link?.peersWithout?.get(component)
  if (link === undefined || others === undefined) return transition(env)
  const nodes = env.nodes.filter((node) => !others.has(node))
  const hasReadyPeer = nodes.some((node) => link.peers?.get(node)?.current === true)
  const currentPeers = link.currentPeers && new Set(nodes.filter((node) => link.currentPeers?.has(node)))
  const [state, outputs] = transition({
    ...env,
    nodes,
    link: {
      ...link,
      ...(link.peers && { hasReadyPeer }),
      ...(link.joiners && { joiners: link.joiners.filter((node) => !others.has(node)) }),
      ...(currentPeers && { currentPeers })
    }
  })
  const peers = nodes.filter((node) => node !== self)
  return [
    state,
    outputs.flatMap((output) =>
      output._tag === "Send" && output.to === link.all ? peers.map((to) => ({ ...output, to })) : [output]
    )
  ]
}
