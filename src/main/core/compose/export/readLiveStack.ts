// Reads a deployed stack or service from Docker and exports it as a stack file.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { Access } from '#shared/access/access.ts'
import { maskSecrets } from '#shared/access/mayBeSecret.ts'
import { maskForViewer } from '#shared/access/maskForViewer.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import type { Engine } from '../../docker/engine.ts'
import { parseRecord, stackOf } from '../../docker/fieldSchemas.ts'
import { inspectSwarm } from '../../docker/api/system.ts'
import { listRawObjects, type SwarmObjectKind } from '../../docker/api/objects.ts'
import { inspectService } from '../../state/read/services.ts'
import { readUnlistedNetworks } from '../../state/read/unlistedNetworks.ts'
import { toStartedSpec } from '../../state/read/stoppedSpec.ts'
import { getPath, recordOf } from '#shared/util/json.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { extractVariables } from './extractVariables.ts'
import { exportStack } from './exportStack.ts'
import {
  liveFileObject,
  liveNetwork,
  type LiveNetwork,
  liveService,
  type LiveService,
  type LiveStack,
} from './deployedObjectSchemas.ts'
import { withoutHold } from '../../state/read/heldJob.ts'

export interface ExportOptions {
  /** Exports the whole stack. */
  readonly stack?: string | undefined
  /** Exports one service, by ID or name. It does not have to belong to a stack. */
  readonly service?: string | undefined
  /** Moves passwords from the file into the source's variables. */
  readonly withVariables?: boolean | undefined
}

const swarmPools = z.looseObject({
  DefaultAddrPool: z.array(z.string()).nullish(),
  SubnetSize: z.number().nullish(),
})

/**
 * Returns the stack file and notes about the settings that it cannot express. Reads /services, /networks,
 * /secrets, /configs and /swarm. Networks that /networks omits are fetched by ID.
 * Throws AppError `engine.notFound` if the stack or service does not exist. Other Docker errors
 * are passed on.
 */
export async function exportLive(
  engine: Engine,
  options: ExportOptions,
  signal: AbortSignal,
  access?: Access,
): Promise<{ source: StackSource; notes: string[] }> {
  const live = maskForViewer(await readLiveStack(engine, options, signal), access)
  const env = options.withVariables ? extractVariables(live) : {}
  const { source, notes } = exportStack(live)
  return {
    source: { ...source, env },
    notes: [
      ...(options.service !== undefined && live.stack !== null
        ? [
            `This service belongs to the stack ${live.stack}. Deploying the exported file under the same stack name will change only this service.`,
          ]
        : []),
      ...(options.withVariables ? source.files : []).flatMap(({ path, text }) =>
        maskSecrets(text) === text
          ? []
          : `${path} may still contain a password. Check it before you share it.`,
      ),
      ...notes,
    ],
  }
}

/** Reads the requested services and the objects they may refer to. Throws the same errors as `exportLive`. */
export async function readLiveStack(
  engine: Engine,
  options: ExportOptions,
  signal: AbortSignal,
): Promise<LiveStack> {
  const { stack, services } = await readServices(engine, options, signal)
  const [networks, secrets, configs, pools] = await Promise.all([
    listObjects(engine, 'network', liveNetwork, signal),
    listObjects(engine, 'secret', liveFileObject, signal),
    listObjects(engine, 'config', liveFileObject, signal),
    readAddressPools(engine, signal),
  ])
  const unlistedIds = services
    .flatMap(({ Spec }) => Spec.TaskTemplate.Networks.map(({ Target }) => Target))
    .filter((id) => !networks.some(({ Id }) => Id === id))
  const parseNetwork = (raw: unknown): LiveNetwork => parseRecord(liveNetwork, raw, 'a network')
  const isWholeStack = options.service === undefined
  return {
    stack,
    services,
    networks: [...networks, ...(await readUnlistedNetworks(engine, unlistedIds, parseNetwork, signal))],
    // When exporting a single service, include only the secrets and configs that it uses.
    secrets: isWholeStack ? secrets : secrets.filter(({ ID }) => usedObjectIds(services).has(ID)),
    configs: isWholeStack ? configs : configs.filter(({ ID }) => usedObjectIds(services).has(ID)),
    pools,
  }
}

/** A stopped service is exported with the settings that it has when it runs. */
const startedService = z.preprocess(
  (raw) => ({ ...recordOf(raw), Spec: withoutHold(toStartedSpec(recordOf(getPath(raw, 'Spec')))) }),
  liveService,
)

async function readServices(
  engine: Engine,
  options: ExportOptions,
  signal: AbortSignal,
): Promise<{ readonly stack: string | null; readonly services: readonly LiveService[] }> {
  if (options.service !== undefined) {
    const raw = await inspectService(engine, options.service, signal)
    const service = parseRecord(startedService, raw, `service ${options.service}`)
    return { stack: stackOf(service.Spec.Labels), services: [service] }
  }
  const { stack } = options
  if (stack === undefined) {
    throw new AppError('input.invalid', 'Specify a stack or a service.', { field: 'stack' })
  }
  const labeledServices = await listObjects(engine, 'service', startedService, signal, {
    label: [`${STACK_LABEL}=${stack}`],
  })
  const services = labeledServices.filter(({ Spec }) => stackOf(Spec.Labels) === stack)
  if (services.length === 0)
    throw new AppError('engine.notFound', `The stack ${stack} does not exist or has no services.`)
  return { stack, services }
}

async function listObjects<S extends z.ZodType>(
  engine: Engine,
  kind: SwarmObjectKind,
  record: S,
  signal: AbortSignal,
  filters?: Readonly<Record<string, readonly string[]>>,
): Promise<z.output<S>[]> {
  const raw = await listRawObjects(engine, kind, signal, { filters })
  return raw.map((each) => parseRecord(record, each, `the ${kind}s`))
}

async function readAddressPools(engine: Engine, signal: AbortSignal): Promise<LiveStack['pools']> {
  const raw = await inspectSwarm(engine, signal)
  const { DefaultAddrPool, SubnetSize } = parseRecord(swarmPools, raw, 'the swarm')
  // If the swarm was created without an address pool, Docker reports none and uses this default.
  const ranges = DefaultAddrPool?.length ? DefaultAddrPool : ['10.0.0.0/8']
  return { ranges, size: SubnetSize ?? 24 }
}

const usedObjectIds = (services: readonly LiveService[]): ReadonlySet<string> =>
  new Set(
    services.flatMap(({ Spec }) => [
      ...(Spec.TaskTemplate.ContainerSpec?.Secrets ?? []).map(({ SecretID }) => SecretID),
      ...(Spec.TaskTemplate.ContainerSpec?.Configs ?? []).map(({ ConfigID }) => ConfigID),
    ]),
  )
