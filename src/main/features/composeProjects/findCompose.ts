// Detects `docker compose` or `docker-compose` on a host, and whether it needs root to reach Docker.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readInfo } from '#core/docker/api/system.ts'
import type { Host, Shell } from '#core/hosts/host.ts'

export interface ComposeCli {
  readonly shell: Shell
  readonly command: 'docker compose' | 'docker-compose'
  readonly version: string
  /** True if commands must run as root because the user has no access to Docker. */
  readonly asRoot: boolean
  /** The first line of every script that runs Compose. */
  readonly preamble: string
}

/** Compose v1 reached end of life in 2023. It needs the Compose files for `down`, and rejects newer Compose keys. */
export const isComposeV1 = ({ version }: Pick<ComposeCli, 'version'>): boolean => version.startsWith('1.')

/**
 * Finds Compose on the host. Throws AppError `standalone.noCompose` if it is not installed, or
 * `nodeLink.otherMachine` if it talks to a different Docker daemon than `engine` does.
 * @param socket the path of the Docker socket on the host
 */
export async function findCompose(
  engine: Engine,
  host: Host,
  socket: string | null,
  signal: AbortSignal,
): Promise<ComposeCli> {
  if (socket === null)
    throw new AppError(
      'host.noShell',
      'Compose has to run on the host, but this connection has no shell access.',
    )
  const shell = await (host.clientShell?.(signal) ?? host.shell(signal))
  const preamble = `DOCKER_HOST=${shellQuote(`unix://${socket}`)}; export DOCKER_HOST; unset DOCKER_CONTEXT COMPOSE_FILE COMPOSE_PROJECT_NAME COMPOSE_PROFILES`
  const detect = async (asRoot: boolean): Promise<Detection> => {
    const { stdout } = await shell.run(`${preamble}\n${detectScript}`, { signal, asRoot })
    return parseDetection(stdout)
  }
  let asRoot = false
  let detection = await detect(false)
  if (detection.command !== null && detection.id === '' && detection.isDenied) {
    detection = await detect(true)
    asRoot = true
  }
  if (detection.command === null)
    throw new AppError(
      'standalone.noCompose',
      `Neither “docker compose” nor “docker-compose” is installed on ${host.address}.`,
    )
  if (detection.id === '')
    throw new AppError(
      detection.isDenied ? 'docker.permission' : 'docker.notRunning',
      `Compose on ${host.address} cannot reach Docker at ${socket}${detection.errorOutput === '' ? '' : `: ${detection.errorOutput}`}.`,
    )
  const info = z
    .looseObject({ ID: z.string() })
    .parse(await readInfo(engine, signal, { about: 'the engine' }))
  if (info.ID !== detection.id)
    throw new AppError(
      'nodeLink.otherMachine',
      `Compose on ${host.address} uses a different Docker daemon than this connection.`,
    )
  return { shell, command: detection.command, version: detection.version, asRoot, preamble }
}

/**
 * Prints three key=value lines: the Compose command, its version and the daemon ID. If Docker fails, its
 * error replaces the daemon ID.
 */
const detectScript = [
  'c=; v=',
  'if v=$(docker compose version --short 2>/dev/null); then c="docker compose"',
  'elif v=$(docker-compose version --short 2>/dev/null); then c=docker-compose; fi',
  'echo "command=$c"; echo "version=$v"',
  // docker-compose can be installed without the Docker CLI, in which case the daemon id cannot be read.
  'if command -v docker >/dev/null; then',
  '  e=$(docker info --format "{{.ID}}" 2>&1) && echo "id=$(printf %s "$e" | tail -n 1)" || echo "said=$(printf %s "$e" | tail -n 1)"',
  'else echo "said=there is no docker command"; fi',
].join('\n')

interface Detection {
  readonly command: ComposeCli['command'] | null
  readonly version: string
  readonly id: string
  readonly errorOutput: string
  readonly isDenied: boolean
}

function parseDetection(stdout: string): Detection {
  const readField = (name: string): string =>
    stdout
      .split('\n')
      .find((line) => line.startsWith(`${name}=`))
      ?.slice(name.length + 1)
      .trim() ?? ''
  const command = readField('command')
  const errorOutput = readField('said').replace(/\.$/, '')
  return {
    command: command === 'docker compose' || command === 'docker-compose' ? command : null,
    version: readField('version').replace(/^v/, ''),
    id: readField('id'),
    errorOutput,
    isDenied: /permission denied/i.test(errorOutput),
  }
}
