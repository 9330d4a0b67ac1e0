// Detects log drivers whose logs Docker cannot read back, and suggests a fix.
import { z } from 'zod'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import type { Engine } from '../docker/engine.ts'
import { readInfo, inspectSwarm } from '../docker/api/system.ts'
import type { LogContext } from './logContext.ts'
import { isVersionBelow } from '#shared/util/compareVersions.ts'

export interface LogDriver {
  readonly name: string
  readonly options: Readonly<Record<string, string>>
}

export interface LogDriverProblem {
  /** Explains the problem and the fix. */
  readonly text: string
  /** The docker command that applies the fix. */
  readonly command: string
}

const driverSchema = z
  .object({ Name: z.string(), Options: z.record(z.string(), z.string()).nullish() })
  .nullish()
  .transform((driver): LogDriver | null =>
    driver === null || driver === undefined || driver.Name === ''
      ? null
      : { name: driver.Name, options: driver.Options ?? {} },
  )
const serviceSchema = z.object({ Spec: z.object({ TaskTemplate: z.object({ LogDriver: driverSchema }) }) })
const taskSchema = z.object({ Spec: z.object({ LogDriver: driverSchema }) })
const swarmSchema = z.object({ Spec: z.object({ TaskDefaults: z.object({ LogDriver: driverSchema }) }) })
const infoSchema = z.object({ LoggingDriver: z.string(), Swarm: z.object({ NodeID: z.string() }) })

/**
 * Null if the service uses the default driver.
 * @param raw the service as Docker returns it
 */
export const driverOfService = (raw: unknown): LogDriver | null =>
  serviceSchema.safeParse(raw).data?.Spec.TaskTemplate.LogDriver ?? null
export const driverOfTask = (raw: unknown): LogDriver | null =>
  taskSchema.safeParse(raw).data?.Spec.LogDriver ?? null

/**
 * Returns the log driver for services that do not set one:
 * - If the swarm has a default driver (GET /swarm), returns that driver.
 * - If all tasks run on the connected node, returns that node's default driver (GET /info).
 * - Otherwise returns null, because Swarmdeck cannot read the default drivers of other nodes.
 */
export async function getDefaultDriver(
  engine: Engine,
  context: LogContext,
  signal: AbortSignal,
): Promise<LogDriver | null> {
  const swarm = await inspectSwarm(engine, signal)
  const swarmDefault = swarmSchema.safeParse(swarm).data?.Spec.TaskDefaults.LogDriver ?? null
  if (swarmDefault !== null) return swarmDefault
  const info = infoSchema.safeParse(await readInfo(engine, signal)).data
  const runsOnConnectedNode =
    context.tasks.length > 0 && context.tasks.every((task) => task.nodeId === info?.Swarm.NodeID)
  return info !== undefined && runsOnConnectedNode ? { name: info.LoggingDriver, options: {} } : null
}

/**
 * Docker can read logs back from these drivers. For other drivers, Docker reads from a local cache (dual
 * logging), which requires version 20.10 or later.
 */
const READABLE_DRIVERS: ReadonlySet<string> = new Set(['json-file', 'local', 'journald'])
const supportsDualLogging = (version: string): boolean => !isVersionBelow(version, '20.10')

/**
 * Returns null if the logs are readable.
 * @param nodes the nodes that run the service's tasks
 */
export function findLogDriverProblem(
  { name, options }: LogDriver,
  service: { readonly name: string; readonly stack: string | null },
  nodes: readonly Pick<SwarmNode, 'hostname' | 'engineVersion'>[],
): LogDriverProblem | null {
  const update = ['docker', 'service', 'update']
  const stackHint =
    service.stack === null
      ? ''
      : ` Make the same change in the Compose file of stack ${service.stack}, or the next deploy will revert it.`
  const switchDriver = shellLine([...update, '--log-driver', 'json-file', service.name])
  if (name === 'none') {
    return {
      text: `${service.name} uses the “none” log driver, so Docker keeps no logs. To read logs here, switch to the json-file driver. Changing the driver restarts the tasks.${stackHint}`,
      command: switchDriver,
    }
  }
  if (READABLE_DRIVERS.has(name)) return null
  if (/^(?:1|t|true)$/i.test(options['cache-disabled'] ?? '')) {
    const remaining = Object.entries(options).filter(([key]) => key !== 'cache-disabled')
    const flags = remaining.flatMap(([key, value]) => [
      '--log-opt',
      // Mask secrets in the suggested command. The user must fill them in before running it.
      `${key}=${/token|password|secret|key/i.test(key) ? '…' : value}`,
    ])
    return {
      text: `Docker sends the logs of ${service.name} to ${name}. It keeps no local copy, because the “cache-disabled” log option is set. To read the logs here, remove that option. This will restart the tasks.${stackHint}`,
      command: shellLine([...update, '--log-driver', name, ...flags, service.name]),
    }
  }
  const outdatedNode = nodes.find(
    (node) => node.engineVersion !== '' && !supportsDualLogging(node.engineVersion),
  )
  if (outdatedNode === undefined) return null
  return {
    text: `${service.name} uses the ${name} log driver. Docker ${outdatedNode.engineVersion} on ${outdatedNode.hostname} keeps no local copy of these logs. To read the logs here, update Docker on that node to 20.10 or later. Alternatively, switch to the json-file log driver. Switching restarts the tasks.${stackHint}`,
    command: switchDriver,
  }
}
