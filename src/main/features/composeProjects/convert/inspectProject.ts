// Reads how a Compose project really runs. Its files may have changed since, or may depend on a shell's variables.
import { z } from 'zod'
import { AppError } from '../../../../shared/errors.ts'
import type { RunningProject } from '../../../../shared/model/swarm/runningProject.ts'
import { inspectContainer } from '../../../core/docker/api/containers.ts'
import { inspectImage } from '../../../core/docker/api/images.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { flag, labelMap, list, parseRecord, text } from '../../../core/docker/fieldSchemas.ts'
import { parseImage, toFamiliarImage } from '../../../core/docker/imageReference.ts'
import { orNull } from '../../../core/docker/notFound.ts'
import { listProjects } from '../listProjects.ts'

const portMap = z.record(z.string(), list(z.object({ HostIp: text, HostPort: text }))).nullish()
const containerRecord = z.object({
  Image: text,
  Config: z.object({ Image: text, Env: list(z.string()), Labels: labelMap }),
  HostConfig: z.object({ PortBindings: portMap }),
  NetworkSettings: z.object({ Ports: portMap }).nullish(),
  Mounts: list(z.object({ Type: text, Name: text, Source: text, Destination: text, RW: flag })),
})
const imageRecord = z.object({
  Id: text,
  Created: text,
  RepoDigests: list(z.string()),
  Config: z.object({ Env: list(z.string()) }).nullish(),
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

async function readDetails(engine: Engine, id: string, signal: AbortSignal) {
  const raw = await inspectContainer(engine, id, signal)
  const {
    Image: imageId,
    Config,
    HostConfig,
    NetworkSettings,
    Mounts,
  } = parseRecord(containerRecord, raw, 'a container')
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
    env: Config.Env,
    /** Without the image's defaults. */
    ownEnv: running ? Config.Env.filter((each) => !running.Config?.Env.includes(each)) : [],
    envFiles:
      Config.Labels['com.docker.compose.project.environment_file']?.split(/,(?=\/)/).filter(Boolean) ?? [],
    labels: Config.Labels,
    ports: listPorts({ ...HostConfig.PortBindings, ...NetworkSettings?.Ports }),
    mounts: Mounts.filter(({ Type }) => Type === 'bind' || Type === 'volume').map((each) => ({
      source: each.Name || each.Source,
      target: each.Destination,
      isWritable: each.RW,
      isAnonymous: /^[0-9a-f]{64}$/.test(each.Name),
    })),
  }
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
  containers.map(({ service, image, exactImage, mounts, exitCode, ports }) => ({
    name: service,
    image,
    exactImage,
    mounts: mounts.map(({ source, target }) => ({ source, target })),
    hasFinished: running > 0 && exitCode === 0,
    ports,
  }))
