// The common interface of built-in, Dokploy and Portainer templates.
import { createHash } from 'node:crypto'
import { parse } from 'yaml'
import { z } from 'zod'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import type { FirstVisit, TemplateAnswers, TemplateEntry } from '#shared/model/apps/template.ts'

/** A web endpoint of the app. */
export interface Site {
  readonly service: string
  /** The container port. */
  readonly port: number
  /** A path prefix, or empty for all requests. */
  readonly path: string
  /** Empty if the site is reachable only through a published port. */
  readonly domain: string
  /** The published port. Null if the site is reachable only through a domain. */
  readonly published: number | null
}

export interface RenderedTemplate {
  readonly source: StackSource
  readonly sites: readonly Site[]
}

export interface RenderOptions {
  readonly answers: TemplateAnswers
  /** Variables from the stack's last deploy. They are reused so that an update generates no new passwords. */
  readonly previousValues: Readonly<Record<string, string>>
  /** The address of a node. It is used in the app's URL if the app has no domain. */
  readonly address: string
  /**
   * Reserves and returns the first free port at or above `from`. A port is free if no service publishes it.
   */
  readonly freePort: (from: number) => number
}

/** Records the template and the form values that a stack was created from. */
export type TemplateOrigin = NonNullable<StackSource['template']>

export interface Template {
  readonly entry: TemplateEntry
  /** A hash of the template's content, used to detect updates. */
  readonly digest: string
  /** The hash that earlier releases recorded for the same content. */
  readonly legacyDigest?: string
  /** If true, the template is omitted from the list of templates. */
  readonly isHidden?: boolean
  /** Returns the first-login instructions for a deployed stack, from its origin and its site's current variables. */
  readonly firstVisitOf?: (origin: TemplateOrigin, env: Readonly<Record<string, string>>) => FirstVisit
  /** The service and container port of the app's web interface. */
  readonly site?: Pick<Site, 'service' | 'port'> | undefined
  /** Throws a `git.*` error or `input.invalid` if the template's repository cannot be read. */
  readonly render: (
    options: RenderOptions,
    signal: AbortSignal,
  ) => RenderedTemplate | Promise<RenderedTemplate>
}

export const digestOf = (...values: readonly unknown[]): string =>
  createHash('sha256').update(JSON.stringify(values)).digest('hex').slice(0, 16)

const composeFile = z.object({
  services: z.record(z.string(), z.unknown()),
  volumes: z.record(z.string(), z.unknown()).nullish(),
  secrets: z.record(z.string(), z.object({ file: z.string().optional() })).nullish(),
})

const mount = z.union([
  z.string().transform((text) => text.split(':')[0] ?? ''),
  z.object({ source: z.string() }).transform(({ source }) => source),
])
const serviceMounts = z.object({ volumes: z.array(mount.catch('')) }).catch({ volumes: [] })

/**
 * Throws if the text is not a Compose file.
 * @param becomesVolume whether a bind mount with this source will be converted to a volume
 */
export function summarizeCompose(
  compose: string,
  becomesVolume: (source: string) => boolean = () => false,
): Pick<TemplateEntry, 'place' | 'creates'> & { readonly secretFiles: ReadonlyMap<string, string> } {
  const { services, volumes, secrets } = composeFile.parse(parse(compose, { merge: true }))
  const folders = Object.values(services).flatMap((service) =>
    serviceMounts.parse(service).volumes.filter(becomesVolume),
  )
  const volumeCount = Object.keys(volumes ?? {}).length + new Set(folders).size
  return {
    // A service that mounts the Docker socket can use the Swarm API only if it runs on a manager.
    place: volumeCount === 0 ? null : compose.includes('/docker.sock') ? 'manager' : 'any',
    creates: {
      services: Object.keys(services),
      volumes: volumeCount,
      secrets: Object.keys(secrets ?? {}).length,
    },
    secretFiles: new Map(
      Object.entries(secrets ?? {}).flatMap(([name, { file }]) =>
        file === undefined ? [] : [[name, file.replace(/^\.\//, '')]],
      ),
    ),
  }
}
