// Registry logins that are kept here, lent to one run of Compose: in a docker configuration of its own, which goes with it.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import { registryNamed } from '../../../shared/model/registry.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { checkLogin } from '../registries/index.ts'
import type { Login } from '../../core/images/credentials.ts'
import { parseImage } from '../../core/docker/imageReference.ts'
import type { FoundCompose } from './findCompose.ts'

const patienceMs = 10_000

/** By the registries of these images, as in `docker.io`; one for which nothing is kept here is left out. */
export function keptFor(
  images: readonly string[],
  kept: (server: string) => Login | null,
): ReadonlyMap<string, Login> {
  const servers = new Set(images.map((image) => registryNamed(parseImage(image).registry)))
  return new Map(
    [...servers].flatMap((server) => {
      const login = kept(server)
      return login === null ? [] : [[server, login] as const]
    }),
  )
}

/**
 * What Compose has for its config.json: that of whoever runs it there, with these logins. One that its registry refuses is left
 * out, being worse than what the machine has. It holds secrets: only ever sent over stdin.
 * @param say what is lent, without its secret
 * @returns null where nothing is left to lend. Errors: those of the shell, the signal's.
 */
export async function lend(
  engine: Engine,
  { shell, asRoot }: Pick<FoundCompose, 'shell' | 'asRoot'>,
  logins: ReadonlyMap<string, Login>,
  say: (line: string) => void,
  signal: AbortSignal,
): Promise<string | null> {
  const lent: Login[] = []
  await Promise.all(
    [...logins].map(async ([server, login]) => {
      const isRefused = await refuses(engine, server, login, signal)
      if (!isRefused) lent.push(login)
      say(
        `The login kept here for ${server} is ${isRefused ? 'refused there, and left out' : 'lent to Compose'}`,
      )
    }),
  )
  if (lent.length === 0) return null
  const own = await shell.must(`cat "${folder}/config.json" 2>/dev/null || :`, { signal, asRoot })
  return configWith(own, lent)
}

/** A registry that cannot be asked refuses nothing: its images may be there already. */
async function refuses(engine: Engine, server: string, login: Login, signal: AbortSignal): Promise<boolean> {
  try {
    await checkLogin(engine, server, login, AbortSignal.any([signal, AbortSignal.timeout(patienceMs)]))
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

function configWith(own: string, logins: readonly Login[]): string {
  const config = readConfig(own)
  const auths = { ...config.auths }
  const credHelpers = { ...config.credHelpers }
  for (const { serveraddress, username = '', password = '', identitytoken } of logins) {
    const auth = Buffer.from(`${username}:${password}`).toString('base64')
    auths[serveraddress] = identitytoken === undefined ? { auth } : { auth, identitytoken }
    // What a helper does not say, docker does not look for in the file; no helper's name turns to it. Compose v1 looks for a
    // helper without a name when it builds, and fails: so only where there is one to turn from.
    if (config['credsStore'] || credHelpers[serveraddress]) credHelpers[serveraddress] = ''
  }
  return JSON.stringify({ ...config, auths, credHelpers })
}

function readConfig(text: string): z.infer<typeof configFile> {
  try {
    return configFile.parse(JSON.parse(text))
  } catch {
    // None, or one that docker itself would not take.
    return {}
  }
}

const folder = '${DOCKER_CONFIG:-$HOME/.docker}'

/**
 * What a script begins with to have the configuration that is its input; it must not end with `exec`. Whatever else is in the
 * login's own folder, such as Compose itself, is found in this one.
 */
export const lentLines: readonly string[] = [
  'swarmdeck_config=$(mktemp -d) || exit 1',
  // The whole process group is told to end, and whoever cleans up with it.
  `trap 'trap "" HUP INT TERM; rm -rf "$swarmdeck_config"' EXIT; trap 'exit 1' HUP INT TERM`,
  `for f in "${folder}"/*; do [ "\${f##*/}" = config.json ] || [ ! -e "$f" ] || ln -s "$f" "$swarmdeck_config"; done`,
  '(umask 077; cat > "$swarmdeck_config/config.json") || exit 1',
  'DOCKER_CONFIG=$swarmdeck_config; export DOCKER_CONFIG',
]
