// Why Docker has no output of a running service to show: its log driver keeps none that can be read back.
import { z } from 'zod'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { shellLine } from '../../../shared/text/shellQuote.ts'
import type { Engine } from '../docker/engine.ts'
import { askJson } from '../docker/ask.ts'
import type { Scene } from './scene.ts'

export interface LogDriver {
  readonly name: string
  readonly options: Readonly<Record<string, string>>
}

export interface Unreadable {
  /** What is so and what to change. */
  readonly text: string
  /** The docker command that changes it. */
  readonly command: string
}

const driverRecord = z
  .object({ Name: z.string(), Options: z.record(z.string(), z.string()).nullish() })
  .nullish()
  .transform((driver): LogDriver | null =>
    driver === null || driver === undefined || driver.Name === ''
      ? null
      : { name: driver.Name, options: driver.Options ?? {} },
  )
const serviceRecord = z.object({ Spec: z.object({ TaskTemplate: z.object({ LogDriver: driverRecord }) }) })
const taskRecord = z.object({ Spec: z.object({ LogDriver: driverRecord }) })
const swarmRecord = z.object({ Spec: z.object({ TaskDefaults: z.object({ LogDriver: driverRecord }) }) })
const infoRecord = z.object({ LoggingDriver: z.string(), Swarm: z.object({ NodeID: z.string() }) })

/** The driver that a service asks for itself, or null. @param raw the engine's own object */
export const driverOfService = (raw: unknown): LogDriver | null =>
  serviceRecord.safeParse(raw).data?.Spec.TaskTemplate.LogDriver ?? null
export const driverOfTask = (raw: unknown): LogDriver | null =>
  taskRecord.safeParse(raw).data?.Spec.LogDriver ?? null

/**
 * The driver of tasks whose service asks for none: the swarm's default, else that of the connected engine. Null where the
 * tasks run on other engines, whose defaults a manager does not know. GET /swarm, GET /info.
 */
export async function defaultDriver(
  engine: Engine,
  scene: Scene,
  signal: AbortSignal,
): Promise<LogDriver | null> {
  const swarm = await askJson(engine, { path: '/swarm', about: 'the swarm' }, signal)
  const ofSwarm = swarmRecord.safeParse(swarm).data?.Spec.TaskDefaults.LogDriver ?? null
  if (ofSwarm !== null) return ofSwarm
  const info = infoRecord.safeParse(
    await askJson(engine, { path: '/info', about: 'the engine itself' }, signal),
  ).data
  const isItsOwn = scene.tasks.length > 0 && scene.tasks.every((task) => task.nodeId === info?.Swarm.NodeID)
  return info !== undefined && isItsOwn ? { name: info.LoggingDriver, options: {} } : null
}

/** These read back what they wrote; beside all others Docker keeps a copy since version 20.10. */
const readers: ReadonlySet<string> = new Set(['json-file', 'local', 'journald'])
const keepsCopies = (version: string): boolean => {
  const [major = 0, minor = 0] = version.split('.').map(Number)
  return major > 20 || (major === 20 && minor >= 10)
}

/** @param service its name, and its stack or null @param nodes those with tasks of it */
export function whyUnreadable(
  { name, options }: LogDriver,
  service: { readonly name: string; readonly stack: string | null },
  nodes: readonly Pick<SwarmNode, 'hostname' | 'engineVersion'>[],
): Unreadable | null {
  const update = ['docker', 'service', 'update']
  const alsoInFile =
    service.stack === null
      ? ''
      : ` Change it in the file of stack ${service.stack} too, or the next deploy undoes it.`
  const switchDriver = shellLine([...update, '--log-driver', 'json-file', service.name])
  if (name === 'none') {
    return {
      text: `The log driver of ${service.name} is none, so Docker keeps no logs. Switch to json-file to read them here; this restarts the tasks.${alsoInFile}`,
      command: switchDriver,
    }
  }
  if (readers.has(name)) return null
  if (/^(?:1|t|true)$/i.test(options['cache-disabled'] ?? '')) {
    const kept = Object.entries(options).filter(([key]) => key !== 'cache-disabled')
    const flags = kept.flatMap(([key, value]) => [
      '--log-opt',
      // A token or password stays out of sight; the user has it
      `${key}=${/token|password|secret|key/i.test(key) ? '…' : value}`,
    ])
    return {
      text: `Docker sends the logs of ${service.name} to ${name} and keeps no copy, because of the log option cache-disabled. Remove that option to read them here too; this restarts the tasks.${alsoInFile}`,
      command: shellLine([...update, '--log-driver', name, ...flags, service.name]),
    }
  }
  const old = nodes.find((node) => node.engineVersion !== '' && !keepsCopies(node.engineVersion))
  if (old === undefined) return null
  return {
    text: `Docker sends the logs of ${service.name} to ${name}, and version ${old.engineVersion} on ${old.hostname} keeps no copy. Update Docker there to 20.10 or later, or switch to json-file to read them here; this restarts the tasks.${alsoInFile}`,
    command: switchDriver,
  }
}
