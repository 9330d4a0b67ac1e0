// What a template is, in whatever form it was written: what the page shows of it, and the files that it makes of answers.
import { createHash } from 'node:crypto'
import { parse } from 'yaml'
import { z } from 'zod'
import type { StackSource } from '../../../../shared/model/stack.ts'
import type { FirstVisit, TemplateAnswers, TemplateEntry } from '../../../../shared/model/template.ts'

/** Where a program is reached. */
export interface Site {
  readonly service: string
  /** In the container. */
  readonly port: number
  /** Only requests beneath it; empty: all. */
  readonly path: string
  /** Empty: a published port only. */
  readonly domain: string
  /** Null: by its domain only. */
  readonly published: number | null
}

export interface Made {
  readonly source: StackSource
  readonly sites: readonly Site[]
}

export interface Wish {
  readonly answers: TemplateAnswers
  /** Values of an earlier version of the stack: they are not generated again. */
  readonly earlier: Readonly<Record<string, string>>
  /** Of a node, for links to published ports. */
  readonly address: string
  /** The next port that nothing publishes. */
  readonly freePort: (from: number) => number
}

/** What a stack remembers of its template. */
export type Origin = NonNullable<StackSource['template']>

export interface Template {
  readonly entry: TemplateEntry
  /** Changes with all that the template says. */
  readonly digest: string
  /** Left out of the list of templates. */
  readonly isHidden?: boolean
  /** For a deployed stack, which may be more open than `entry.firstVisit` says. */
  readonly firstVisitOf?: (origin: Origin) => FirstVisit
  /** The service and container port of its page. */
  readonly site?: Pick<Site, 'service' | 'port'> | undefined
  /** Errors: `git.*`, `input.invalid` where its files are elsewhere and cannot be read. */
  readonly make: (wish: Wish, signal: AbortSignal) => Made | Promise<Made>
}

export const digestOf = (...parts: readonly unknown[]): string =>
  createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 16)

const composeFile = z.object({
  services: z.record(z.string(), z.unknown()),
  volumes: z.record(z.string(), z.unknown()).nullish(),
  secrets: z.record(z.string(), z.object({ file: z.string().optional() })).nullish(),
})

const mount = z.union([
  z.string().transform((text) => text.split(':')[0] ?? ''),
  z.object({ source: z.string() }).transform(({ source }) => source),
])
const mountsOf = z.object({ volumes: z.array(mount.catch('')) }).catch({ volumes: [] })

/**
 * What a compose file tells of a template. Throws where it is none.
 * @param becomesVolume whether the source of a mount holds data, though it names no volume
 */
export function toldBy(
  compose: string,
  becomesVolume: (source: string) => boolean = () => false,
): Pick<TemplateEntry, 'place' | 'creates'> & { readonly secretFiles: ReadonlyMap<string, string> } {
  const { services, volumes, secrets } = composeFile.parse(parse(compose, { merge: true }))
  const folders = Object.values(services).flatMap((service) =>
    mountsOf.parse(service).volumes.filter(becomesVolume),
  )
  const kept = Object.keys(volumes ?? {}).length + new Set(folders).size
  return {
    // Who talks to the engine of a swarm does so on a manager.
    place: kept === 0 ? null : compose.includes('/docker.sock') ? 'manager' : 'any',
    creates: { services: Object.keys(services), volumes: kept, secrets: Object.keys(secrets ?? {}).length },
    secretFiles: new Map(
      Object.entries(secrets ?? {}).flatMap(([name, { file }]) =>
        file === undefined ? [] : [[name, file.replace(/^\.\//, '')]],
      ),
    ),
  }
}
