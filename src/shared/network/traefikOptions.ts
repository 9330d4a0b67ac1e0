// Parses Traefik's static configuration. Traefik reads only the first source that exists, in this order: a
// file, command-line arguments, environment variables.
import { parse as parseToml } from 'smol-toml'
import { parse as parseYaml } from 'yaml'
import type { ServiceSpec } from '../services/dockerSpec.ts'
import { withPath } from '../util/json.ts'
import { TASK_SWITCH_ARGS } from './proxyService.ts'

/**
 * Keys look like `providers.swarm.network`. Keys from a configuration file keep their case, because they
 * contain entry point names, which service labels must match exactly.
 */
export type TraefikOptions = ReadonlyMap<string, string>

export function parseTraefikArgs(args: readonly string[]): TraefikOptions {
  const options = new Map<string, string>()
  for (const [index, arg] of args.entries()) {
    if (!arg.startsWith('-')) continue
    const [name = '', ...value] = arg.replace(/^--?/, '').split('=')
    const next = args[index + 1]
    const nextValue = next === undefined || next.startsWith('-') ? 'true' : next
    options.set(name.toLowerCase(), value.length === 0 ? nextValue : value.join('='))
  }
  return options
}

const variable = /^TRAEFIK_([^=]+)=(.*)$/s

/** @param env entries such as `TRAEFIK_PROVIDERS_SWARM_NETWORK=public` */
export const parseTraefikEnv = (env: readonly string[]): TraefikOptions =>
  new Map(
    env.flatMap((each): [string, string][] => {
      const [, name, value] = variable.exec(each) ?? []
      return name === undefined || value === undefined
        ? []
        : [[name.toLowerCase().replaceAll('_', '.'), value]]
    }),
  )

/** Throws if the YAML or TOML is invalid. */
export function parseTraefikFile(path: string, text: string): TraefikOptions {
  const options = new Map<string, string>()
  const add = (name: string, value: unknown): void => {
    const entries = typeof value === 'object' && value !== null ? Object.entries(value) : []
    for (const [key, part] of entries) add(name === '' ? key : `${name}.${key}`, part)
    // An empty section such as `swarm: {}` enables the feature.
    if (entries.length === 0 && name !== '')
      options.set(name, typeof value === 'string' ? value : (JSON.stringify(value) ?? 'true'))
  }
  add('', path.endsWith('.toml') ? parseToml(text) : parseYaml(text))
  return options
}

const folders = ['/etc/traefik', '/root/.config/traefik', '.']
const DEFAULT_CONFIG_PATHS = folders.flatMap((folder) =>
  ['toml', 'yaml', 'yml'].map((extension) => `${folder}/traefik.${extension}`),
)

/** The paths that Traefik searches for its configuration file, in order. */
export function getConfigPaths(args: readonly string[], env: readonly string[]): readonly string[] {
  const explicitPath = parseTraefikArgs(args).get('configfile') ?? parseTraefikEnv(env).get('configfile')
  return explicitPath === undefined ? DEFAULT_CONFIG_PATHS : [explicitPath, ...DEFAULT_CONFIG_PATHS]
}

/** Adds the missing `TASK_SWITCH_ARGS` to a Traefik that watches the swarm, or returns the same object. */
export function withTaskSwitchOptions(spec: ServiceSpec, only = /./): ServiceSpec {
  const { Command, Args, Env } = spec.TaskTemplate?.ContainerSpec ?? {}
  const args = parseTraefikArgs([...(Command ?? []), ...(Args ?? [])])
  const names = [...(args.size > 0 ? args : parseTraefikEnv(Env ?? [])).keys()]
  const isV2 = names.includes('providers.docker.swarmmode')
  if (!isV2 && !names.some((name) => /^providers\.swarm\b/.test(name))) return spec
  const added = TASK_SWITCH_ARGS.filter((arg) => only.test(arg)).flatMap((arg) => {
    const option = isV2 ? arg.replace('swarm.refresh', 'docker.swarmModeRefresh') : arg
    const [name = '', value] = option.slice(2).split('=')
    if (names.includes(name.toLowerCase())) return []
    return args.size > 0 ? option : `TRAEFIK_${name.toUpperCase().replaceAll('.', '_')}=${value}`
  })
  const [field, written] = args.size > 0 ? ['Args', Args] : ['Env', Env]
  if (added.length === 0) return spec
  return withPath(spec, ['TaskTemplate', 'ContainerSpec', field], [...(written ?? []), ...added])
}
