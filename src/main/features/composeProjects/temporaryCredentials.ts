// Passes saved registry credentials to one Compose run, in a temporary Docker config that is then deleted.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { normalizeRegistry } from '#shared/model/containers/registry.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Engine } from '#core/docker/engine.ts'
import { checkCredentials } from '../registries/index.ts'
import type { RegistryAuthConfig } from '#core/images/credentials.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import type { ComposeCli } from './findCompose.ts'

const CHECK_TIMEOUT_MS = 10_000

/**
 * Returns the saved credentials for the images' registries, keyed by registry name, such as `docker.io`.
 * Registries without saved credentials are omitted.
 */
export function findSavedCredentials(
  images: readonly string[],
  getSaved: (server: string) => RegistryAuthConfig | null,
): ReadonlyMap<string, RegistryAuthConfig> {
  const servers = new Set(images.map((image) => normalizeRegistry(parseImage(image).registry)))
  return new Map(
    [...servers].flatMap((server) => {
      const authConfig = getSaved(server)
      return authConfig === null ? [] : [[server, authConfig] as const]
    }),
  )
}

/**
 * Returns the host user's Docker config.json with Swarmdeck's saved credentials added. The result contains
 * secrets, so send it only over stdin.
 * Credentials that the registry rejects are left out, so that they do not override the host's own. Returns
 * null if all are rejected.
 * @param log receives a status line for each registry. The lines contain no secrets.
 */
export async function buildTemporaryConfig(
  engine: Engine,
  { shell, asRoot }: Pick<ComposeCli, 'shell' | 'asRoot'>,
  credentials: ReadonlyMap<string, RegistryAuthConfig>,
  log: (line: string) => void,
  signal: AbortSignal,
): Promise<string | null> {
  const accepted: RegistryAuthConfig[] = []
  await Promise.all(
    [...credentials].map(async ([server, authConfig]) => {
      const wasRejected = await isRejected(engine, server, authConfig, signal)
      if (!wasRejected) accepted.push(authConfig)
      log(
        `The saved credentials for ${server} ${wasRejected ? 'were rejected and are not used' : 'are passed to Compose'}`,
      )
    }),
  )
  if (accepted.length === 0) return null
  const hostConfig = await shell.runOrThrow(`cat "${DOCKER_CONFIG_DIR}/config.json" 2>/dev/null || :`, {
    signal,
    asRoot,
  })
  return mergeCredentials(hostConfig, accepted)
}

/** An unreachable registry does not count as a rejection, because the images may already be on the host. */
async function isRejected(
  engine: Engine,
  server: string,
  authConfig: RegistryAuthConfig,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    await checkCredentials(engine, server, authConfig, withTimeout(signal, CHECK_TIMEOUT_MS))
    return false
  } catch (error) {
    signal.throwIfAborted()
    return error instanceof AppError && error.code === 'registry.refused'
  }
}

const configFile = z.looseObject({
  auths: z.record(z.string(), z.unknown()).nullish(),
  credHelpers: z.record(z.string(), z.unknown()).nullish(),
})

function mergeCredentials(hostConfig: string, credentials: readonly RegistryAuthConfig[]): string {
  const config = readConfig(hostConfig)
  const auths = { ...config.auths }
  const credHelpers = { ...config.credHelpers }
  for (const { serveraddress, username = '', password = '', identitytoken } of credentials) {
    const auth = Buffer.from(`${username}:${password}`).toString('base64')
    auths[serveraddress] = identitytoken === undefined ? { auth } : { auth, identitytoken }
    // Docker ignores `auths` if a credential helper is configured. An empty helper name disables the helper
    // for this registry. Set the empty name only when needed, because it breaks builds in Compose v1.
    if (config['credsStore'] || credHelpers[serveraddress]) credHelpers[serveraddress] = ''
  }
  return JSON.stringify({ ...config, auths, credHelpers })
}

function readConfig(text: string): z.infer<typeof configFile> {
  try {
    return configFile.parse(JSON.parse(text))
  } catch {
    // The file is missing or invalid.
    return {}
  }
}

const DOCKER_CONFIG_DIR = '${DOCKER_CONFIG:-$HOME/.docker}'

/**
 * Script lines that read a Docker config from stdin and save it in a temporary folder. Everything else in the
 * user's Docker config folder, such as the Compose plugin, is symlinked there. A script that uses these lines
 * must not end with `exec`, or the temporary folder would not be deleted.
 */
export const temporaryConfigLines: readonly string[] = [
  'swarmdeck_config=$(mktemp -d) || exit 1',
  // When the script is stopped, its whole process group receives the signal. The cleanup ignores signals so
  // that `rm` can finish.
  `trap 'trap "" HUP INT TERM; rm -rf "$swarmdeck_config"' EXIT; trap 'exit 1' HUP INT TERM`,
  `for f in "${DOCKER_CONFIG_DIR}"/*; do [ "\${f##*/}" = config.json ] || [ ! -e "$f" ] || ln -s "$f" "$swarmdeck_config"; done`,
  '(umask 077; cat > "$swarmdeck_config/config.json") || exit 1',
  'DOCKER_CONFIG=$swarmdeck_config; export DOCKER_CONFIG',
]
