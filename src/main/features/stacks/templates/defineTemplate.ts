// Defines the format of built-in templates. A template consists of a single-host Compose file, the app's
// requirements and the form fields. `fillTemplate` adds placement constraints and Traefik labels later.
import type { z } from 'zod'
import {
  templateField,
  type FirstVisit,
  type TemplateEntry,
  type TEMPLATE_CATEGORIES,
  type TemplateField,
} from '#shared/model/apps/template.ts'
import { DIGEST_ALIASES } from './digestAliases.ts'
import { generateValue } from './generateValue.ts'
import {
  digestOf,
  summarizeCompose,
  type RenderedTemplate,
  type TemplateOrigin,
  type Template,
  type RenderOptions,
} from './template.ts'

export interface TemplateDefinition {
  readonly id: string
  readonly name: string
  /** The version of the app. */
  readonly version: string
  /** A few words for the template's card. */
  readonly sentence: string
  readonly category: (typeof TEMPLATE_CATEGORIES)[number]
  readonly memory: string
  /** Part of the digest, so another notation would offer an update to every stack. */
  readonly storage?: `${number} GiB${'' | ' or more'}` | 'Varies'
  /**
   * The service that serves the app's website. `port` is the container port. `published` is the published
   * port that the form suggests, and defaults to `port`.
   */
  readonly site?: {
    readonly service: string
    readonly port: number
    readonly published?: number
    readonly domain?: 'needed'
  }
  /** The upstream GitHub repositories and versions that the Compose file was last verified against. */
  readonly checkedAgainst: ReadonlyArray<{ readonly repository: string; readonly version: string }>
  /** Hides an unverified template from the list. Deployed stacks and the template tests can still use it. */
  readonly isHidden?: boolean
  readonly firstVisit: FirstVisit
  /**
   * Some variables and old template versions leave the app open to anyone. For a deployed stack, the first `note`
   * that applies is shown as a warning instead of the `firstVisit` instructions. `env` is that of the site's service.
   */
  readonly openIf?: ReadonlyArray<{
    readonly applies: (origin: TemplateOrigin, env: Readonly<Record<string, string>>) => boolean
    readonly note: string
  }>
  readonly openChoice?: TemplateEntry['openChoice']
  readonly asks?: ReadonlyArray<z.input<typeof templateField>>
  /**
   * Maps a variable or secret name to the generator for its value, such as `base64:64` (see `generateValue`).
   * The default is a 32-character password.
   */
  readonly generated?: Readonly<Record<string, string>>
  /**
   * The Compose file. It can use form fields and generated values as `$NAME`, and the site's address as
   * `$SITE_URL`, `$SITE_HOST` and `$SITE_PROTOCOL`.
   * If a secret's file is not in `files`, the secret uses the form field with the same name. If there is no
   * such field, a password is generated.
   */
  readonly compose: string
  readonly files?: Readonly<Record<string, string>>
}

const path = 'docker-compose.yml'

/** Whether a variable turns a feature off. */
export const isOff = (value = ''): boolean => /^(?:false|f|no|n|off|0)$/i.test(value)

export function defineTemplate(definition: TemplateDefinition): Template {
  // Exclude these fields from the hash, so that changing them does not mark deployed stacks as outdated.
  const {
    checkedAgainst: _,
    isHidden = false,
    firstVisit,
    openIf = [],
    openChoice,
    sentence,
    category,
    ...template
  } = definition
  const { id, name, version, memory, storage = '', site, compose, files = {} } = template
  const { place, creates, secretFiles } = summarizeCompose(compose)
  const fields = (template.asks ?? []).map((field): TemplateField => templateField.parse(field))
  // A limit of the form changes no deployed file, so it must not make Swarmdeck offer an update.
  const asks = template.asks?.map((field) => ({ ...field, minLength: undefined }))
  const digest = digestOf({ ...template, asks })
  return {
    entry: {
      catalogue: '',
      id,
      name,
      sentence,
      category,
      version,
      memory,
      storageBytes: (Number.parseInt(storage, 10) || 0) * 2 ** 30,
      site:
        site === undefined ? null : { port: site.published ?? site.port, domain: site.domain ?? 'optional' },
      place,
      fields,
      firstVisit,
      ...(openChoice && { openChoice }),
      creates,
    },
    digest: DIGEST_ALIASES.get(digest) ?? digest,
    isHidden,
    site,
    firstVisitOf: (origin, env) => {
      const note = openIf.find(({ applies }) => applies(origin, env))?.note
      return note === undefined ? firstVisit : { access: 'open', note }
    },
    render: ({ answers, previousValues, address, freePort }: RenderOptions): RenderedTemplate => {
      const { domain, port } = answers
      const host = domain || address
      const context = { domain, freePort, values: { get: (each: string): string => valueOf(each) } }
      const valueOf = (variable: string): string => {
        const formField = fields.find((each) => each.name === variable)
        const provided = previousValues[variable] ?? (answers.values[variable] || undefined)
        return (
          provided ??
          (formField !== undefined && formField.of !== 'password'
            ? formField.value
            : (generateValue(template.generated?.[variable] ?? 'password:32', context) ?? ''))
        )
      }
      const siteVariables: Readonly<Record<string, string>> = {
        SITE_HOST: host,
        SITE_PROTOCOL: domain === '' ? 'http' : 'https',
        SITE_URL: domain === '' ? `http://${host}:${port ?? ''}` : `https://${domain}`,
      }
      const used = [
        ...new Set([...compose.matchAll(/(?<!\$)\$([A-Z][A-Z0-9_]*)/g)].map(([, each = '']) => each)),
      ]
      return {
        source: {
          files: [
            { path, text: compose, encoding: 'utf8' },
            ...Object.entries(files).map(([each, text]) => ({ path: each, text, encoding: 'utf8' as const })),
            ...[...secretFiles]
              .filter(([, file]) => !Object.hasOwn(files, file))
              .map(([secret, file]) => ({ path: file, text: valueOf(secret), encoding: 'utf8' as const })),
          ],
          compose: [path],
          env: Object.fromEntries(
            used.map((each) => [each, previousValues[each] ?? siteVariables[each] ?? valueOf(each)]),
          ),
          profiles: [],
        },
        sites:
          template.site === undefined
            ? []
            : [
                {
                  service: template.site.service,
                  port: template.site.port,
                  path: '',
                  domain,
                  published: port,
                },
              ],
      }
    },
  }
}
