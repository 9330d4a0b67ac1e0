// Reads a deployed stack or service from Docker and exports it as a stack file.
import { z } from 'zod'
import { AppError } from '../../../../shared/errors.ts'
import type { StackSource } from '../../../../shared/model/stack.ts'
import type { Engine } from '../../docker/engine.ts'
import { askJson } from '../../docker/ask.ts'
import { listOf, parseRecord, stackLabel, stackOf } from '../../docker/fields.ts'
import { inspectService } from '../../state/read/services.ts'
import { unlistedNetworks } from '../../state/read/unlistedNetworks.ts'
import { exportStack } from './exportStack.ts'
import {
  liveFileObject,
  liveNetwork,
  type LiveNetwork,
  liveService,
  type LiveService,
  type LiveStack,
} from './liveRecords.ts'

export interface ExportWish {
  /** Exports the whole stack. */
  readonly stack?: string | undefined
  /** Exports one service, by ID or name. It does not have to belong to a stack. */
  readonly service?: string | undefined
}

const swarmPools = z.looseObject({
  DefaultAddrPool: z.array(z.string()).nullish(),
  SubnetSize: z.number().nullish(),
})

/**
 * Returns the stack file and notes about the settings that it cannot express.
 * Reads /services, /networks, /networks/{id} (for unlisted networks), /secrets, /configs and /swarm.
 * Throws `engine.notFound` or any other Docker error.
 */
export async function exportLive(
  engine: Engine,
  wish: ExportWish,
  signal: AbortSignal,
): Promise<{ source: StackSource; notes: string[] }> {
  const live = await readLiveStack(engine, wish, signal)
  const { source, notes } = exportStack(live)
  return {
    source,
    notes: [
      ...(wish.service !== undefined && live.stack !== null
        ? [
            `This service belongs to the stack ${live.stack}. Deploying the file under that name changes only this service.`,
          ]
        : []),
      ...notes,
    ],
  }
}

/** Reads the requested services and the objects they may refer to. Throws the same errors as `exportLive`. */
export async function readLiveStack(
  engine: Engine,
  wish: ExportWish,
  signal: AbortSignal,
): Promise<LiveStack> {
  const { stack, services } = await chosen(engine, wish, signal)
  const [networks, secrets, configs, pools] = await Promise.all([
    all(engine, '/networks', liveNetwork, signal),
    all(engine, '/secrets', liveFileObject, signal),
    all(engine, '/configs', liveFileObject, signal),
    poolsOf(engine, signal),
  ])
  const others = services
    .flatMap(({ Spec }) => Spec.TaskTemplate.Networks.map(({ Target }) => Target))
    .filter((id) => !networks.some(({ Id }) => Id === id))
  const read = (raw: unknown): LiveNetwork => parseRecord(liveNetwork, raw, 'a network')
  const whole = wish.service === undefined
  return {
    stack,
    services,
    networks: [...networks, ...(await unlistedNetworks(engine, others, read, signal))],
    // For a single service, include only the secrets and configs that it uses.
    secrets: whole ? secrets : secrets.filter(({ ID }) => usesOf(services).has(ID)),
    configs: whole ? configs : configs.filter(({ ID }) => usesOf(services).has(ID)),
    pools,
  }
}

async function chosen(
  engine: Engine,
  wish: ExportWish,
  signal: AbortSignal,
): Promise<{ readonly stack: string | null; readonly services: readonly LiveService[] }> {
  if (wish.service !== undefined) {
    const raw = await inspectService(engine, wish.service, signal)
    const service = parseRecord(liveService, raw, `service ${wish.service}`)
    return { stack: stackOf(service.Spec.Labels), services: [service] }
  }
  const { stack } = wish
  if (stack === undefined) {
    throw new AppError('input.invalid', 'Specify a stack or a service.', { field: 'stack' })
  }
  const every = await all(engine, '/services', liveService, signal, { label: [`${stackLabel}=${stack}`] })
  const services = every.filter(({ Spec }) => stackOf(Spec.Labels) === stack)
  if (services.length === 0)
    throw new AppError('engine.notFound', `The stack ${stack} does not exist or has no services.`)
  return { stack, services }
}

async function all<S extends z.ZodType>(
  engine: Engine,
  path: string,
  record: S,
  signal: AbortSignal,
  filters?: Readonly<Record<string, readonly string[]>>,
): Promise<z.output<S>[]> {
  const about = `the ${path.slice(1)}`
  const raw = await askJson(
    engine,
    { path, about, ...(filters === undefined ? {} : { query: { filters } }) },
    signal,
  )
  return listOf(raw, about).map((each) => parseRecord(record, each, about))
}

async function poolsOf(engine: Engine, signal: AbortSignal): Promise<LiveStack['pools']> {
  const raw = await askJson(engine, { path: '/swarm', about: 'the swarm' }, signal)
  const { DefaultAddrPool, SubnetSize } = parseRecord(swarmPools, raw, 'the swarm')
  // Docker reports no pool if the swarm was created without one, and then uses this default.
  const ranges = DefaultAddrPool?.length ? DefaultAddrPool : ['10.0.0.0/8']
  return { ranges, size: SubnetSize ?? 24 }
}

const usesOf = (services: readonly LiveService[]): ReadonlySet<string> =>
  new Set(
    services.flatMap(({ Spec }) => [
      ...(Spec.TaskTemplate.ContainerSpec?.Secrets ?? []).map(({ SecretID }) => SecretID),
      ...(Spec.TaskTemplate.ContainerSpec?.Configs ?? []).map(({ ConfigID }) => ConfigID),
    ]),
  )
