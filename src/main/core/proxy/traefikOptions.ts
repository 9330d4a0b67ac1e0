// The options that a Traefik runs with. It reads them from a file, from its arguments or from variables: from the first of these
// that there is, never from two. Pure.
import { parse as parseToml } from 'smol-toml'
import { parse as parseYaml } from 'yaml'

/** By name, as in `providers.swarm.network`. Names from a file keep their case: labels refer to entry points as written there. */
export type TraefikOptions = ReadonlyMap<string, string>

export function optionsOfArgs(args: readonly string[]): TraefikOptions {
  const options = new Map<string, string>()
  for (const [index, arg] of args.entries()) {
    if (!arg.startsWith('-')) continue
    const [name = '', ...value] = arg.replace(/^--?/, '').split('=')
    const next = args[index + 1]
    const apart = next === undefined || next.startsWith('-') ? 'true' : next
    options.set(name.toLowerCase(), value.length === 0 ? apart : value.join('='))
  }
  return options
}

const variable = /^TRAEFIK_([^=]+)=(.*)$/s

/** @param env as in `TRAEFIK_PROVIDERS_SWARM_NETWORK=public` */
export const optionsOfVariables = (env: readonly string[]): TraefikOptions =>
  new Map(
    env.flatMap((each): [string, string][] => {
      const [, name, value] = variable.exec(each) ?? []
      return name === undefined || value === undefined
        ? []
        : [[name.toLowerCase().replaceAll('_', '.'), value]]
    }),
  )

/** Errors: those of the parsers, where the file is neither YAML nor TOML. */
export function optionsOfFile(path: string, text: string): TraefikOptions {
  const options = new Map<string, string>()
  const add = (name: string, value: unknown): void => {
    const parts = typeof value === 'object' && value !== null ? Object.entries(value) : []
    for (const [key, part] of parts) add(name === '' ? key : `${name}.${key}`, part)
    // `swarm: {}` is enough to turn it on.
    if (parts.length === 0 && name !== '')
      options.set(name, typeof value === 'string' ? value : (JSON.stringify(value) ?? 'true'))
  }
  add('', path.endsWith('.toml') ? parseToml(text) : parseYaml(text))
  return options
}

const folders = ['/etc/traefik', '/root/.config/traefik', '.']
const usualFiles = folders.flatMap((folder) =>
  ['toml', 'yaml', 'yml'].map((ending) => `${folder}/traefik.${ending}`),
)

/** Where Traefik looks for its file, in this order. */
export function filesOf(args: readonly string[], env: readonly string[]): readonly string[] {
  const named = optionsOfArgs(args).get('configfile') ?? optionsOfVariables(env).get('configfile')
  return named === undefined ? usualFiles : [named, ...usualFiles]
}
