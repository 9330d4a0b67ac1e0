// Selects the Docker host with the same precedence as the Docker CLI: flags, DOCKER_HOST, DOCKER_CONTEXT,
// then the current context.
import { join } from 'node:path'
import { readDockerContexts, readDockerHost } from '#core/docker/connection/dockerContexts.ts'
import { readTextFile } from '#core/platform/textFiles.ts'
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import { AppError } from '#shared/errors.ts'
import type { Endpoint } from '#shared/model/connection.ts'
import { getPath, textOf } from '#shared/util/json.ts'
import type { Options } from './options.ts'
import type { Terminal } from './terminal.ts'

const DEFAULT_HOST =
  process.platform === 'win32' ? 'npipe:////./pipe/docker_engine' : 'unix:///var/run/docker.sock'

export async function findEndpoint(
  options: Partial<Pick<Options, 'host' | 'context' | 'hostKey'>>,
  { env, homeDir }: Pick<Terminal, 'env' | 'homeDir'>,
): Promise<Endpoint> {
  const readCurrentContext = async (): Promise<string> => {
    const config = await readTextFile(join(env['DOCKER_CONFIG'] || join(homeDir, '.docker'), 'config.json'))
    return textOf(getPath(tryParseJson(config ?? ''), 'currentContext')) || 'default'
  }
  const host = options.host ?? env['DOCKER_HOST']
  const context =
    options.context ?? (host ? 'default' : env['DOCKER_CONTEXT'] || (await readCurrentContext()))
  const endpoint =
    context === 'default'
      ? await readDockerHost({ homeDir, env: { ...env, DOCKER_HOST: host || DEFAULT_HOST } })
      : (await readDockerContexts({ homeDir, env })).find(({ name }) => name === context)?.endpoint
  if (!endpoint && context === 'default' && /^ssh:\/\/[^@]+$/.test(host ?? ''))
    throw new AppError('input.invalid', 'The SSH address needs a valid user name and host.', {
      hint: 'Use ssh://USER@HOST, or set User in your SSH config.',
    })
  if (!endpoint)
    throw new AppError(
      'input.invalid',
      context === 'default'
        ? 'This type of Docker host address is not supported.'
        : `The Docker context ${context} does not exist, or its address is not supported.`,
      { hint: 'Use ssh://USER@HOST, unix://PATH, or tcp://HOST with TLS files in DOCKER_CERT_PATH.' },
    )
  if (options.hostKey === undefined) return endpoint
  if (endpoint.kind === 'ssh') return { ...endpoint, hostKey: options.hostKey }
  throw new AppError('input.invalid', '--host-key requires an SSH address.', {
    hint: 'Use -H ssh://USER@HOST.',
  })
}
