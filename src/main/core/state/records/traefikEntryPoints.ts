// Reads Traefik's entry points from its arguments or environment variables. Entry points that are defined in
// a configuration file cannot be detected.
import { z } from 'zod'
import type { Service } from '#shared/model/swarm/service.ts'
import { list } from '../../docker/fieldSchemas.ts'
import { parseTraefikArgs, parseTraefikEnv } from '#shared/network/traefikOptions.ts'

const containerRecord = z.object({ Command: list(z.string()), Args: list(z.string()), Env: list(z.string()) })

export function readEntryPoints(containerSpec: unknown): NonNullable<Service['entryPoints']> {
  const container = containerRecord.safeParse(containerSpec).data
  if (container === undefined) return []
  const args = parseTraefikArgs([...container.Command, ...container.Args])
  const options = args.size > 0 ? args : parseTraefikEnv(container.Env)
  if (options.has('configfile')) return []
  const isSet = (prefix: string) =>
    [...options].some(([key, value]) => key.startsWith(prefix) && value !== 'false')
  return [...options].flatMap(([key, address]) => {
    const name = /^entrypoints\.([^.]+)\.address$/.exec(key)?.[1]
    const port = /:(\d{1,5})(?:\/tcp)?$/.exec(address)?.[1]
    if (name === undefined || port === undefined) return []
    return {
      name,
      port: Number(port),
      hasTls: isSet(`entrypoints.${name}.http.tls`),
      isDefault: isSet(`entrypoints.${name}.asdefault`),
    }
  })
}
