// Looks whether a machine is the node it is taken for, and what can be done there.
import { AppError } from '../../../shared/errors.ts'
import { z } from 'zod'
import type { Engine } from '../docker/engine.ts'
import { toAppError } from '../docker/toAppError.ts'
import type { Host } from '../hosts/host.ts'
import { askJson } from '../docker/ask.ts'
import { parseRecord, text } from '../docker/fields.ts'

export interface NodeFacts {
  readonly latencyMs: number | null
  readonly engineVersion: string
  readonly root: 'root' | 'sudo' | 'none'
}

/** What a machine turned out to be. `shellOnly`: its engine does not answer, for this reason; commands can be run. */
export type Finding =
  | { readonly kind: 'node'; readonly facts: NodeFacts }
  | { readonly kind: 'shellOnly'; readonly error: AppError }

const infoRecord = z.object({
  Name: text,
  Swarm: z.object({ NodeID: text, LocalNodeState: text }).nullish(),
})

/**
 * GET /info, a ping, and who one is there.
 * @param proven whether this very way led to the node before: then an engine that is down or locked is no reason to doubt
 * @param onStep says in words what is being done
 * @throws AppError `nodeLink.otherMachine`, and what the host throws
 */
export async function inspectNode(
  host: Host,
  nodeId: string,
  proven: boolean,
  signal: AbortSignal,
  onStep: (step: string) => void,
): Promise<Finding> {
  onStep(`Connecting to ${host.address}`)
  let engine: Engine
  try {
    engine = await confirmNode(host, nodeId, proven, signal)
  } catch (error) {
    if (signal.aborted) throw error
    const told = toAppError(error, `Reaching ${host.address}`)
    if (!proven || !told.code.startsWith('docker.')) throw told
    const shell = await host.shell(signal)
    await shell.run(':', { signal })
    return { kind: 'shellOnly', error: told }
  }
  onStep('Asking what this login may do there')
  return {
    kind: 'node',
    facts: {
      latencyMs: await latencyOf(engine),
      engineVersion: engine.engineVersion,
      root: await rightsOn(host, signal),
    },
  }
}

/**
 * The engine there, once it has said that it is this node's.
 * @throws AppError `nodeLink.otherMachine`, and what the host throws
 */
export async function confirmNode(
  host: Host,
  nodeId: string,
  proven: boolean,
  signal: AbortSignal,
): Promise<Engine> {
  const engine = await host.engine(signal)
  const answer = await askJson(engine, { path: '/info', about: 'the engine itself' }, signal)
  const { Name: name, Swarm: swarm } = parseRecord(infoRecord, answer, 'itself')
  const found = swarm?.NodeID ?? ''
  // A node that waits for its key, or whose part in the swarm does not run, does not say which one it is.
  const isSilent = found === '' && ['locked', 'error', 'pending'].includes(swarm?.LocalNodeState ?? '')
  if (found === nodeId || (proven && isSilent)) return engine
  const machine = name === '' ? 'the machine' : name
  throw new AppError(
    'nodeLink.otherMachine',
    found === ''
      ? `${host.address} leads to ${machine}, which is not in this swarm.`
      : `${host.address} leads to ${machine}, which is another node.`,
    { details: { name, nodeId: found, state: swarm?.LocalNodeState ?? '' } },
  )
}

/** The second of two, because the first one may open a socket. */
async function latencyOf(engine: Engine): Promise<number | null> {
  try {
    await engine.docker.ping()
    const start = performance.now()
    await engine.docker.ping()
    return Math.round((performance.now() - start) * 10) / 10
  } catch {
    return null
  }
}

async function rightsOn(host: Host, signal: AbortSignal): Promise<NodeFacts['root']> {
  try {
    const shell = await host.shell(signal)
    if ((await shell.run('[ "$(id -u)" -eq 0 ]', { signal })).code === 0) return 'root'
    await shell.must(':', { signal, asRoot: true })
    return 'sudo'
  } catch (error) {
    const known = error instanceof AppError && error.code.startsWith('host.')
    if (known) return 'none'
    throw error
  }
}
