// Finds the containers on a node that run a database server on given data.
import { z } from 'zod'
import { backupLabel, databaseKindOf } from '#shared/databases/databaseStorage.ts'
import type { DatabaseKind } from '#shared/model/data/databaseStorage.ts'
import { hostPathOf } from '#shared/storage/classifyMount.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { getContainerProject, SERVICE_ID_LABEL } from '#shared/util/dockerLabels.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import { inspectContainer } from '#core/docker/api/containers.ts'
import { listVolumes } from '#core/docker/api/volumes.ts'
import type { Engine } from '#core/docker/engine.ts'
import { labelMap, list, numberOrZero, parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { orNull } from '#core/docker/notFound.ts'
import { isScratch } from '#core/containers/scratchContainers.ts'
import { listVolumeContainers } from '../../storage/index.ts'
import {
  findDatabaseServer,
  locateFile,
  resolveMount,
  rootOf,
  type DatabaseServer,
  type NodeVolumes,
} from './databaseServer.ts'

export interface DatabaseContainer {
  readonly name: string
  readonly server: DatabaseServer
  readonly isRunning: boolean
  readonly serviceId: string | undefined
  readonly project: string | undefined
}

const volumeList = list(z.object({ Name: text, Driver: text, Options: labelMap }))
const containerRecord = z.object({
  State: z.object({ Running: z.boolean(), ExitCode: numberOrZero }),
  Config: z.object({
    Image: text,
    Env: list(text),
    Entrypoint: list(text),
    Cmd: list(text),
    Labels: labelMap,
  }),
  HostConfig: z.object({
    RestartPolicy: z.object({ Name: text }).nullish(),
    Mounts: list(z.object({ Target: text, VolumeOptions: z.object({ Subpath: text }).nullish() })),
  }),
  Mounts: list(z.object({ Type: text, Name: text, Source: text, Destination: text, RW: z.boolean() })),
})

/** Unlike a service's spec, a container also lists its image's launcher, which runs clients too. */
const IMAGE_LAUNCHER = /entrypoint(?:\.sh)?$|^\/opt\/bitnami\/scripts\/[\w-]+\/run\.sh$|^tini$|^--$/
/** Identifies an image that a project has built from a database image. */
const KIND_BY_PROGRAM = new Map<string, DatabaseKind>([
  ['postgres', 'postgres'],
  ['mysqld', 'mysql'],
  ['mariadbd', 'mysql'],
  ['mongod', 'mongodb'],
  ['redis-server', 'redis'],
])

export async function readNodeVolumes(engine: Engine, signal: AbortSignal): Promise<NodeVolumes> {
  const volumes = parseRecord(volumeList, await listVolumes(engine, signal), 'the volumes')
  return new Map(volumes.map(({ Name, Driver, Options }) => [Name, { driver: Driver, options: Options }]))
}

/** Includes the stopped containers that Docker starts again after a reboot. */
export async function readDatabaseContainers(
  engine: Engine,
  wanted: DatabaseServer,
  volumes: NodeVolumes,
  signal: AbortSignal,
): Promise<DatabaseContainer[]> {
  const file = locateFile(wanted)
  const names = [...volumes.keys()].filter((source) =>
    isInFolder(file, rootOf(resolveMount({ type: 'volume', source, target: '' }, volumes))),
  )
  const path = hostPathOf(wanted.mount)
  const sources = path === null ? names : [path, ...names]
  const users = (await Promise.all(sources.map((each) => listVolumeContainers(engine, each, signal)))).flat()
  const found = [...new Map(users.map((each) => [each.id, each])).values()]
    .filter((each) => !each.copy && !isScratch(each) && (each.running || !each.task))
    .map(async ({ id, name }) => {
      const raw = await orNull(inspectContainer(engine, id, signal))
      if (raw === null) return []
      const container = parseRecord(containerRecord, raw, 'a container')
      const { State, Config, HostConfig } = container
      const server = findDatabaseServer(toSpec(container))
      const policy = HostConfig.RestartPolicy?.Name
      const restarts = policy === 'always' || (policy === 'on-failure' && State.ExitCode !== 0)
      if (server === null || locateFile(server, volumes) !== file || !(State.Running || restarts)) return []
      const { Labels } = Config
      const serviceId = Labels[SERVICE_ID_LABEL]
      const project = getContainerProject(Labels)
      return [{ name, server, isRunning: State.Running, serviceId, project }]
    })
  return (await Promise.all(found)).flat()
}

function toSpec({ Config, HostConfig, Mounts }: z.infer<typeof containerRecord>): ServiceSpec {
  const words = [...Config.Entrypoint, ...Config.Cmd]
  const start = words.findIndex((word) => !IMAGE_LAUNCHER.test(word))
  const Args = start === -1 ? [] : words.slice(start)
  const builtKind = databaseKindOf(Config.Image, {}) === null && KIND_BY_PROGRAM.get(Args[0] ?? '')
  return {
    Labels: builtKind ? { [backupLabel]: builtKind } : {},
    TaskTemplate: {
      ContainerSpec: {
        Image: Config.Image,
        Env: Config.Env,
        Args,
        Mounts: Mounts.map(({ Type, Name, Source, Destination, RW }) => ({
          Type,
          Source: Name || Source,
          Target: Destination,
          ReadOnly: !RW,
          VolumeOptions: HostConfig.Mounts.find(({ Target }) => Target === Destination)?.VolumeOptions,
        })),
      },
    },
  }
}
