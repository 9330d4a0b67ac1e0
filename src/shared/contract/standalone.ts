// Compose projects on a Docker host or on a swarm's nodes. The compose.* actions change them.
import { z } from 'zod'
import { stackName, stackSource } from '../model/swarm/stack.ts'
import { onConnection } from './cluster.ts'
import { command, query } from './defineMethod.ts'
import { projectOnNode, runningProject } from '../model/swarm/runningProject.ts'

/** One container of a project, as `docker compose ps --all` lists it. */
export const projectContainer = z.object({
  id: z.string(),
  name: z.string(),
  service: z.string(),
  image: z.string(),
  state: z.enum(['created', 'running', 'paused', 'restarting', 'removing', 'exited', 'dead']),
  /** Docker's status text, such as `Up 3 hours (healthy)`. */
  status: z.string(),
  health: z.enum(['healthy', 'unhealthy', 'starting']).nullable(),
  /** Null while the container is running. */
  exitCode: z.number().int().nullable(),
  /** For example, `0.0.0.0:8080->80/tcp`. */
  ports: z.array(z.string()),
  createdAt: z.iso.datetime(),
})
export type ProjectContainer = z.infer<typeof projectContainer>

export const composeProject = z.object({
  name: z.string(),
  /** The project folder on the Docker host. Empty if the containers do not record it. */
  folder: z.string(),
  /** The paths of the project's Compose files, as recorded by Compose. */
  files: z.array(z.string()),
  running: z.number().int(),
  containers: z.array(projectContainer),
})
export type ComposeProject = z.infer<typeof composeProject>

const nodeProject = composeProject.extend({ nodeId: z.string(), hostname: z.string() })
export type NodeProject = z.infer<typeof nodeProject>

export const standaloneContract = {
  /**
   * Returns the Compose command and version on the host.
   * Throws AppError `standalone.noCompose` if Compose is not installed, and `host.noShell` if the
   * connection cannot run commands.
   */
  compose: query(onConnection, z.object({ command: z.string(), version: z.string() })),
  /** Derived from the labels that Compose sets on containers. Sorted by name. */
  projects: query(onConnection, z.array(composeProject)),
  /** The projects of all nodes that respond. */
  nodeProjects: query(onConnection, z.array(nodeProject)),
  /** Reads a project's files, including `.env`, from its node. `unread` lists the Compose files to paste. */
  readProject: query(
    onConnection.extend(projectOnNode.shape),
    z.object({ project: runningProject, source: stackSource, unread: z.array(z.string()) }),
    { role: 'admin' },
  ),
  ps: query(onConnection.extend({ project: stackName }), z.array(projectContainer)),
  /** Keeps files in the main process for an hour. Pass the returned ID to compose.up. */
  hold: command(
    z.object({
      source: stackSource,
      /**
       * A local folder whose entire contents are uploaded with the Compose files. Builds and bind mounts with
       * relative paths need these contents.
       */
      folder: z.string().trim().min(1).optional(),
    }),
    z.object({ id: z.string(), files: z.number().int(), bytes: z.number().int() }),
    { needs: ({ folder }) => (folder === undefined ? { clusters: 'none' } : { role: 'admin' }) },
  ),
  /**
   * Lists the unset variables in the Compose files. A variable counts as set if the files or the host define
   * it. `held` is the ID that `standalone.hold` returned.
   */
  unset: query(onConnection.extend({ project: stackName, held: z.string().min(1) }), z.array(z.string())),
}
