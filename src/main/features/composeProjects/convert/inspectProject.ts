// Reads how a Compose project really runs. Its files may have changed since, or may depend on a shell's variables.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { RunningProject } from '#shared/model/swarm/runningProject.ts'
import { listOf, textOf } from '#shared/util/json.ts'
import { inspectContainer } from '#core/docker/api/containers.ts'
import { inspectImage } from '#core/docker/api/images.ts'
import type { Engine } from '#core/docker/engine.ts'
import { flag, labelMap, list, numberOrZero, parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { parseImage, toFamiliarImage } from '#core/docker/imageReference.ts'
import { orNull } from '#core/docker/notFound.ts'
import { listProjects } from '../listProjects.ts'
import { derivePortLabels } from './traefikPort.ts'

const words = list(z.string())
const attachment = z.object({
  Aliases: words,
  IPAddress: text,
  IPPrefixLen: numberOrZero,
  IPAMConfig: z.object({ IPv4Address: text, IPv6Address: text }).nullish(),
})
const portMap = z.record(z.string(), list(z.object({ HostIp: text, HostPort: text }))).nullish()
const containerRecord = z.object({
  Image: text,
  State: z.object({ ExitCode: numberOrZero }).nullish(),
  Config: z.object({
    Image: text,
    Hostname: text,
    Env: words,
    Cmd: words,
    Entrypoint: words,
    Labels: labelMap,
    ExposedPorts: z.record(z.string(), z.unknown()).nullish(),
    Healthcheck: z.object({ Test: words, StartPeriod: numberOrZero }).nullish(),
  }),
  HostConfig: z.looseObject({ PortBindings: portMap }),
  NetworkSettings: z
    .object({ Ports: portMap, Networks: z.record(z.string(), attachment).nullish() })
    .nullish(),
  Mounts: list(z.object({ Type: text, Name: text, Source: text, Destination: text, RW: flag })),
})
const imageRecord = z.object({
  Id: text,
  Created: text,
  RepoDigests: words,
  Config: z.object({ Env: words }).nullish(),
})

export type InspectedProject = Awaited<ReturnType<typeof inspectProject>>
export type InspectedContainer = InspectedProject['containers'][number]

/** Throws AppError `engine.notFound` if the project has no container. */
export async function inspectProject(engine: Engine, name: string, signal: AbortSignal) {
  const [project] = await listProjects(engine, signal, name)
  if (project === undefined)
    throw new AppError('engine.notFound', `The Compose project ${name} no longer has any containers.`, {
      hint: 'Start the project with Compose, then convert it again.',
    })
  const containers = await Promise.all(
    project.containers.map(async (each) => ({
      ...each,
      ...(await readDetails(engine, each.id, signal)),
      /** Stopped or finished, while other containers of the project run. */
      isStopped: project.running > 0 && !['running', 'restarting'].includes(each.state),
    })),
  )
  // Compose records standard input as `-`.
  const files = project.files.filter((path) => path !== '-')
  return { ...project, files, envFiles: containers[0]?.envFiles ?? [], containers }
}

export async function readImage(engine: Engine, image: string, signal: AbortSignal) {
  const raw = await orNull(inspectImage(engine, image, signal))
  return raw === null ? null : parseRecord(imageRecord, raw, 'an image')
}

export async function readDetails(engine: Engine, id: string, signal: AbortSignal) {
  const record = parseRecord(containerRecord, await inspectContainer(engine, id, signal), 'a container')
  const { Image: imageId, State, Config, HostConfig, NetworkSettings, Mounts } = record
  const image = toFamiliarImage(Config.Image)
  const [running, tagged] = await Promise.all([imageId, image].map((each) => readImage(engine, each, signal)))
  const hasTagMoved = tagged?.Id !== imageId
  const { registry, path } = parseImage(image)
  const pulled = running?.RepoDigests.map(parseImage).find(
    (each) => each.registry === registry && each.path === path,
  )
  // The containerd image store forgets the digest once the tag moves, but its image IDs are those digests.
  const digest = pulled?.digest ?? (hasTagMoved ? imageId : null)
  return {
    image,
    exactImage: digest === null || image.includes('sha256:') ? image : `${image}@${digest}`,
    imageId,
    imageCreatedAt: running?.Created ?? '',
    hasTagMoved,
    hostname: Config.Hostname,
    env: Config.Env,
    /** Without the image's defaults. */
    ownEnv: running ? Config.Env.filter((each) => !running.Config?.Env.includes(each)) : [],
    envFiles:
      Config.Labels['com.docker.compose.project.environment_file']?.split(/,(?=\/)/).filter(Boolean) ?? [],
    labels: Config.Labels,
    command: Config.Cmd,
    entrypoint: Config.Entrypoint,
    lastExitCode: State?.ExitCode ?? 0,
    healthCheck: Config.Healthcheck?.Test[0]?.startsWith('CMD')
      ? { test: Config.Healthcheck.Test, startPeriodNs: Config.Healthcheck.StartPeriod }
      : undefined,
    networks: NetworkSettings?.Networks ?? {},
    unsupportedNeeds: listUnsupportedNeeds(record),
    portLabels: derivePortLabels(Config.Labels, Object.keys(Config.ExposedPorts ?? {})),
    ports: listPorts({ ...HostConfig.PortBindings, ...NetworkSettings?.Ports }),
    mounts: Mounts.filter(({ Type }) => Type === 'bind' || Type === 'volume').map((each) => ({
      source: each.Name || each.Source,
      target: each.Destination,
      isWritable: each.RW,
      isAnonymous: /^[0-9a-f]{64}$/.test(each.Name),
    })),
  }
}

/** Lists the container's settings that a stack cannot provide. */
function listUnsupportedNeeds({ HostConfig }: z.infer<typeof containerRecord>): string[] {
  const needs = {
    'a device': ['Devices', 'DeviceRequests', 'DeviceCgroupRules'].some(
      (key) => listOf(HostConfig[key]).length > 0,
    ),
    'privileged mode': HostConfig['Privileged'] === true,
    'additional groups (group_add)': listOf(HostConfig['GroupAdd']).length > 0,
    'the host’s processes (pid: host)': HostConfig['PidMode'] === 'host',
    'another container’s namespace': ['NetworkMode', 'PidMode', 'IpcMode'].some((key) =>
      textOf(HostConfig[key]).startsWith('container:'),
    ),
  }
  return Object.entries(needs).flatMap(([need, isNeeded]) => (isNeeded ? need : []))
}

/** Docker lists a port on all addresses twice: for IPv4 and for IPv6. */
function listPorts(bindings: NonNullable<z.infer<typeof portMap>>) {
  const ports = Object.entries(bindings).flatMap(([port, hosts]) =>
    hosts.map(({ HostIp, HostPort }) => ({
      address: ['0.0.0.0', '::'].includes(HostIp) ? '' : HostIp,
      published: parseInt(HostPort, 10) || 0,
      target: parseInt(port, 10),
      protocol: port.split('/')[1] ?? 'tcp',
    })),
  )
  return [...new Map(ports.map((port) => [JSON.stringify(port), port])).values()]
}

export const describeServices = ({ containers, running }: InspectedProject): RunningProject['services'] =>
  containers.map((each) => ({
    name: each.service,
    container: each.name,
    hostname: each.hostname,
    image: each.image,
    exactImage: each.exactImage,
    mounts: each.mounts.map(({ source, target }) => ({ source, target })),
    hasFinished: running > 0 && each.exitCode === 0,
    isStopped: each.isStopped,
    env: each.env,
    ownEnv: each.ownEnv,
    healthCheck: each.healthCheck && { ...each.healthCheck, isFailing: each.health === 'unhealthy' },
    portLabels: each.portLabels,
    ports: each.ports,
  }))
