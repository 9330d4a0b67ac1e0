// Turns the variables of a DNS provider into Traefik's secrets. Traefik reads a variable NAME from the file in NAME_FILE.
import { AppError } from '#shared/errors.ts'
import type { ProxyOptions } from '#shared/model/apps/proxy.ts'
import type { Engine } from '#core/docker/engine.ts'
import { withFreeNames, type FileChange } from './proxyFiles.ts'

export interface ProxyPlan {
  readonly previous: ProxyOptions | null
  /** The request, with the current challenge if it names none. */
  readonly options: ProxyOptions
  readonly files: FileChange
  /** Null removes the variable. */
  readonly env: ReadonlyArray<{ readonly field: 'env'; readonly name: string; readonly to: string | null }>
}

const toTarget = (variable: string): string => `/run/secrets/dns_${variable}`

/** Throws AppError `input.invalid` if a variable has neither a new nor a saved value. */
export async function planDnsChallenge(
  engine: Engine,
  request: ProxyOptions,
  previous: ProxyOptions | null,
  signal: AbortSignal,
): Promise<ProxyPlan> {
  const dns = request.dns === undefined ? previous?.dns : request.dns
  const saved = Object.keys(previous?.dns?.variables ?? {})
  const entered = Object.entries(dns?.variables ?? {}).flatMap(([name, text]) => {
    if (text === null && saved.includes(name)) return []
    if (text) return { name, text }
    throw new AppError('input.invalid', `Enter a value for ${name}.`, { field: `dns.variables.${name}` })
  })
  const dropped = saved.filter((name) => dns?.variables[name] === undefined)
  const secrets = entered.map(({ name, text }) => ({
    kind: 'secret' as const,
    name: `traefik_${name}`,
    target: toTarget(name),
    text,
  }))
  const set = (name: string, to: string | null) => ({ field: 'env' as const, name, to })
  return {
    previous,
    options: { ...request, dns },
    files: {
      purpose: 'dns',
      added: await withFreeNames(engine, secrets, signal),
      removed: dropped.map(toTarget),
    },
    env: [
      ...dropped.map((name) => set(`${name}_FILE`, null)),
      // A plain variable would take precedence over the secret.
      ...entered.flatMap(({ name }) => [set(name, null), set(`${name}_FILE`, toTarget(name))]),
    ],
  }
}
