// Lists Compose projects from container labels, as `docker compose ls` and `ps` do.
import { z } from 'zod'
import type { ComposeProject, ProjectContainer } from '#shared/contract/standalone.ts'
import type { Engine } from '#core/docker/engine.ts'
import { listContainers } from '#core/docker/api/containers.ts'
import { getContainerProject } from '#shared/util/dockerLabels.ts'

const containerRecord = z.looseObject({
  Id: z.string(),
  Names: z.array(z.string()).nullish(),
  Image: z.string().nullish(),
  State: z.string().nullish(),
  Status: z.string().nullish(),
  Created: z.number().nullish(),
  Labels: z.record(z.string(), z.string()).nullish(),
  Ports: z
    .array(
      z.looseObject({
        IP: z.string().nullish(),
        PrivatePort: z.number(),
        PublicPort: z.number().nullish(),
        Type: z.string().nullish(),
      }),
    )
    .nullish(),
})
type ContainerRecord = z.infer<typeof containerRecord>

const composeLabel = (name: string): string => `com.docker.compose.${name}`

/**
 * Returns the projects, sorted by name. Each project includes its stopped containers, but not one-off
 * containers from `compose run`.
 */
export async function listProjects(
  engine: Engine,
  signal: AbortSignal,
  projectName?: string,
): Promise<ComposeProject[]> {
  const labelFilter =
    projectName === undefined ? composeLabel('project') : `${composeLabel('project')}=${projectName}`
  const filters = { label: [labelFilter] }
  const response = await listContainers(engine, signal, { all: true, filters, about: 'the projects' })
  const byProject = new Map<string, ContainerRecord[]>()
  for (const each of z.array(containerRecord).parse(response)) {
    const project = getContainerProject(each.Labels ?? {})
    if (project === undefined || each.Labels?.[composeLabel('oneoff')]?.toLowerCase() === 'true') continue
    byProject.set(project, [...(byProject.get(project) ?? []), each])
  }
  return [...byProject]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, records]) => {
      const containers = records.map(normalizeContainer).sort(byName)
      const labels = records[0]?.Labels ?? {}
      const files = labels[composeLabel('project.config_files')] ?? ''
      return {
        name,
        folder: labels[composeLabel('project.working_dir')] ?? '',
        // A path can contain a comma. Compose v1 also records relative paths.
        files: files === '' ? [] : files.split(/,(?=\/|-$)|(?<=\.ya?ml|\.json),/),
        running: containers.filter(({ state }) => state === 'running').length,
        containers,
      }
    })
}

const byName = (a: ProjectContainer, b: ProjectContainer): number =>
  a.service === b.service ? (a.name < b.name ? -1 : 1) : a.service < b.service ? -1 : 1

function normalizeContainer(record: ContainerRecord): ProjectContainer {
  const status = record.Status ?? ''
  const exit = /^Exited \((\d+)\)/.exec(status)?.[1]
  return {
    id: record.Id,
    name: (record.Names?.[0] ?? record.Id.slice(0, 12)).replace(/^\//, ''),
    service: record.Labels?.[composeLabel('service')] ?? '',
    image: record.Image ?? '',
    state: stateOf(record.State ?? ''),
    status,
    health: healthOf(status),
    exitCode: exit === undefined ? null : Number(exit),
    ports: [...new Set((record.Ports ?? []).map(formatPort))].sort(),
    createdAt: new Date((record.Created ?? 0) * 1000).toISOString(),
  }
}

const stateOf = (state: string): ProjectContainer['state'] => {
  const knownStates = ['created', 'running', 'paused', 'restarting', 'removing', 'exited', 'dead'] as const
  return knownStates.find((each) => each === state.toLowerCase()) ?? 'created'
}

/** GET /containers/json reports health only as part of the status text. */
const healthOf = (status: string): ProjectContainer['health'] => {
  if (status.includes('(healthy)')) return 'healthy'
  if (status.includes('(unhealthy)')) return 'unhealthy'
  return status.includes('(health: starting)') ? 'starting' : null
}

type Port = NonNullable<ContainerRecord['Ports']>[number]
const formatPort = ({ IP, PrivatePort, PublicPort, Type }: Port): string => {
  const containerPort = `${PrivatePort}/${Type ?? 'tcp'}`
  if (PublicPort === undefined || PublicPort === null) return containerPort
  const address = IP === undefined || IP === null || IP === '' ? '' : IP.includes(':') ? `[${IP}]:` : `${IP}:`
  return `${address}${PublicPort}->${containerPort}`
}
