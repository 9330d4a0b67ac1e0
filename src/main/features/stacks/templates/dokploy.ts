// Reads Dokploy templates. Each is a folder with a single-host Compose file and a `template.toml` that defines
// variables, domains, environment values and files.
import { isMap, isScalar, isSeq, parseDocument } from 'yaml'
import { z } from 'zod'
import type { StackFile } from '#shared/model/swarm/stack.ts'
import { templateField, UNCHECKED_FIRST_VISIT, type TemplateField } from '#shared/model/apps/template.ts'
import { escapeDollars } from '#shared/compose/parseEnvStatement.ts'
import { generateValue } from './generateValue.ts'
import { parseLenientToml } from './lenientToml.ts'
import {
  digestOf,
  summarizeCompose,
  type RenderedTemplate,
  type Template,
  type RenderOptions,
} from './template.ts'

export interface DokployFolder {
  readonly id: string
  readonly compose: string
  readonly toml: string
  readonly meta: string | undefined
}

const value = z.union([z.string(), z.number(), z.boolean()]).transform(String)
const scalars = z.record(z.string(), z.unknown()).transform((input) =>
  Object.entries(input).flatMap(([name, each]): [string, string][] => {
    const { data } = value.safeParse(each)
    return data === undefined ? [] : [[name, data]]
  }),
)
const assignments = z.union([
  z
    .array(z.union([value.transform((line) => [parseAssignment(line)]), scalars]))
    .transform((each) => each.flat()),
  scalars,
])
const config = z.object({
  domains: z
    .array(
      z.object({
        serviceName: z.string().optional(),
        port: z.coerce.number().int().optional(),
        host: z.string().default('${domain}'),
        path: z.string().default(''),
      }),
    )
    .default([]),
  env: assignments.default([]),
  mounts: z.array(z.object({ filePath: z.string().optional(), content: z.string().default('') })).default([]),
})
const template = z.object({ variables: z.record(z.string(), value).default({}), config: config.optional() })
const metaFile = z.object({
  name: z.string().optional(),
  version: value.optional(),
  description: z.string().optional(),
  tags: z.array(z.string()).optional(),
})

/** Strips quotes around the value, as in an env file. */
function parseAssignment(line: string): [string, string] {
  const separatorIndex = line.indexOf('=')
  return separatorIndex === -1
    ? [line.trim(), '']
    : [line.slice(0, separatorIndex).trim(), line.slice(separatorIndex + 1).replace(/^(["'])(.*)\1$/s, '$2')]
}

const stripLeadingSlashes = (path: string): string => path.replace(/^(?:\.?\/)+/, '')
const usesDomainPlaceholder = (text: string): boolean => text.includes('${domain}')

/** Throws a descriptive Error if the template is invalid. */
export function parseDokployTemplate(folder: DokployFolder, catalog: string): Template {
  const { id } = folder
  const { variables, config: input } = template.parse(parseLenientToml(folder.toml))
  const { domains, env, mounts } = input ?? config.parse({})
  const meta = metaFile.parse(JSON.parse(folder.meta ?? '{}'))
  const { place, creates } = summarizeCompose(folder.compose, (source) => {
    // A relative bind mount becomes a volume if the template provides no files for it.
    const path = /^\.{1,2}\/(?:files\/?)?(.*?)\/?$/.exec(source)?.[1]
    const isProvided = ({ filePath = '' }) => `${stripLeadingSlashes(filePath)}/`.startsWith(`${path}/`)
    return path !== undefined && !mounts.some(isProvided)
  })
  const routes = domains.flatMap(({ serviceName, port, ...rest }) =>
    serviceName === undefined || port === undefined ? [] : [{ service: serviceName, port, ...rest }],
  )
  const [firstRoute] = routes
  // A template can have several variables that contain `${domain}`. The form's main domain field fills one of
  // them, and each of the others gets its own field.
  const domainVariables = Object.keys(variables).filter((name) =>
    usesDomainPlaceholder(variables[name] ?? ''),
  )
  const mainDomainVariable =
    domainVariables.find((name) => firstRoute?.host.includes(`\${${name}}`)) ?? domainVariables[0]
  const extraDomainVariables =
    firstRoute === undefined ? [] : domainVariables.filter((name) => name !== mainDomainVariable)
  const fields = [
    ...extraDomainVariables.map((name) => domainField(name)),
    ...Object.entries(variables).flatMap(([name, text]) => fieldOf(name, text) ?? []),
    // Add a field for each variable that the template leaves empty but the Compose file requires.
    ...env
      .filter(
        ([name, text]) =>
          text === '' && !Object.hasOwn(variables, name) && folder.compose.includes(`\${${name}:?`),
      )
      .map(([name]) => templateField.parse({ name, label: toLabel(name.toLowerCase()) })),
  ]
  return {
    entry: {
      catalogue: catalog,
      id,
      name: meta.name ?? id,
      sentence: (meta.description ?? '').trim(),
      category: toLabel(meta.tags?.[0] ?? 'other'),
      version: meta.version ?? '',
      memory: '',
      site:
        firstRoute === undefined
          ? null
          : { port: firstRoute.port < 1024 ? 8080 : firstRoute.port, domain: 'optional' },
      place,
      fields,
      firstVisit: UNCHECKED_FIRST_VISIT,
      creates,
    },
    digest: digestOf(folder.compose, folder.toml),
    render: ({ answers, previousValues, address, freePort }: RenderOptions): RenderedTemplate => {
      const { domain, port } = answers
      const compose = adaptDokployCompose(folder.compose)
      const ports = routes.map((_, index) => (port === null ? null : index === 0 ? port : freePort(port + 1)))
      const hostOf = (name: string): string => {
        if (name === mainDomainVariable || domain === '') return host
        return answers.values[name] || `${toSubdomain(name)}.${domain}`
      }
      const resolved = new Map<string, string>()
      const resolving = new Set<string>()
      const resolve = (name: string): string => {
        const found = resolved.get(name)
        if (found !== undefined) return found
        resolving.add(name)
        const text = variables[name] ?? ''
        const presetValue = usesDomainPlaceholder(text)
          ? text.replaceAll('${domain}', () => hostOf(name))
          : (previousValues[name] ?? (answers.values[name] || undefined))
        // If the whole value is a generator such as `${password}`, generate a new value. This applies even if
        // the template also has a variable named `password`.
        const helper = /^\$\{([^}]+)\}$/.exec(text)?.[1] ?? ''
        const next =
          presetValue === undefined
            ? (generateValue(helper, context) ?? interpolate(applyDefaults(text)))
            : usesDomainPlaceholder(text)
              ? interpolate(presetValue)
              : presetValue
        resolving.delete(name)
        resolved.set(name, next)
        return next
      }
      const values = {
        get: (name: string) =>
          Object.hasOwn(variables, name) && !resolving.has(name) ? resolve(name) : undefined,
      }
      const host = domain || `${address}:${port ?? ''}`
      const context = { domain: host, freePort, values }
      /**
       * Expands variables in a single pass, so that a dollar sign in user input is never expanded.
       * @param envSoFar the `.env` variables defined so far. Pass this when expanding a `.env` line, so that
       * `$NAME` and `$$` are expanded too.
       */
      const interpolate = (text: string, envSoFar?: ReadonlyMap<string, string>): string => {
        const pattern = envSoFar === undefined ? /\$\{[^}]+\}/g : /\$(?:\{[^}]+\}|\w+|\$)/g
        const next = text.replaceAll(pattern, (match) => {
          if (match === '$$') return '$'
          if (!match.startsWith('${')) return envSoFar?.get(match.slice(1)) ?? match
          const name = match.slice(2, -1)
          // Variables take precedence over generators of the same name, such as `${email}`.
          const variable = name === 'domain' ? undefined : values.get(name)
          return variable ?? generateValue(name, context) ?? envSoFar?.get(name) ?? match
        })
        // Some templates append the container port to the domain. If the user entered no domain, `host` is
        // `address:publishedPort`, so the result would have two ports, as in `10.0.0.5:8080:3000`. Remove the
        // second port.
        const [before = '', ...after] = domain === '' ? next.split(host) : [next]
        return [before, ...after.map((each) => each.replace(/^:\d+/, ''))].join(host)
      }
      const environment = new Map<string, string>()
      for (const [name, text] of env.filter(([each]) => /^[A-Za-z_]\w*$/.test(each)))
        environment.set(
          name,
          // Reuse the value from the last deploy only if the template computes it with `${…}`. A fixed value
          // is always taken from the template, so that a template update can change it.
          (text === '' ? answers.values[name] : undefined) ??
            (text.includes('${') ? previousValues[name] : undefined) ??
            interpolate(applyDefaults(text), environment),
        )
      const files: StackFile[] = mounts.flatMap(({ filePath, content }) =>
        filePath === undefined
          ? []
          : [
              {
                path: `files/${stripLeadingSlashes(interpolate(filePath))}`,
                text: interpolate(content),
                encoding: 'utf8' as const,
              },
            ],
      )
      if (/\.env\b/.test(compose))
        files.push({
          path: '.env',
          text: [...environment].map(([name, text]) => `${name}=${quoteForEnvFile(text)}\n`).join(''),
          encoding: 'utf8',
        })
      const domainOf = (text: string): string => {
        const hostname = interpolate(text)
        if (hostname.endsWith(domain) || Object.values(answers.values).includes(hostname)) return hostname
        // The template uses a placeholder such as app.yourdomain.com, so substitute the user's domain.
        return text === firstRoute?.host ? domain : `${hostname.split('.')[0]}.${domain}`
      }
      const resolvedVariables = Object.fromEntries(
        Object.keys(variables).map((name) => [name, resolve(name)]),
      )
      return {
        source: {
          files: [{ path: 'docker-compose.yml', text: compose, encoding: 'utf8' }, ...files],
          compose: ['docker-compose.yml'],
          // Store the generated values too, so that a template update reuses them.
          env: { ...resolvedVariables, ...Object.fromEntries(environment) },
          profiles: [],
        },
        sites: routes.map(({ service, port: containerPort, path, host }, index) => ({
          service,
          port: containerPort,
          path: path === '/' ? '' : path,
          domain: domain === '' ? '' : domainOf(host),
          published: ports[index] ?? null,
        })),
      }
    },
  }
}

/**
 * Replaces `${NAME:-default}` with its default. This syntax works in Dokploy templates because Dokploy writes
 * the values to `.env`, where Compose expands them.
 */
const applyDefaults = (text: string): string => text.replaceAll(/\$\{\w+:?-([^${}]*)\}/g, '$1')

/** Compose expands variables inside double quotes, so dollar signs are doubled. */
const quoteForEnvFile = (text: string): string =>
  /[\s#'"$]/.test(text) ? escapeDollars(JSON.stringify(text)) : text

/** Turns `admin_domain` into `admin`. */
const toSubdomain = (name: string): string =>
  name
    .replaceAll(/_?(?:domain|host)$/gi, '')
    .replaceAll('_', '-')
    .toLowerCase() || 'www'
const toLabel = (text: string): string => {
  const words = text.replaceAll(/[_-]+/g, ' ').trim()
  return words.charAt(0).toUpperCase() + words.slice(1)
}

const domainField = (name: string): TemplateField => ({
  name,
  label: toLabel(name),
  description: `Leave empty to use the subdomain “${toSubdomain(name)}” of the domain above.`,
  of: 'domain',
  value: '',
  choices: [],
  required: false,
})

/** Returns a form field if the user needs to know or choose the value, and null otherwise. */
function fieldOf(name: string, text: string): TemplateField | null {
  const field = { name, label: toLabel(name), description: '', choices: [], required: true }
  const isInternal = /db|database|postgres|mysql|maria|mongo|redis|jwt|key/i.test(name)
  if (text === '') return { ...field, of: 'text', value: '', required: false }
  if (text === '${email}') return { ...field, of: 'text', value: 'admin@example.com' }
  if (isInternal) return null
  if (text === '${username}') return { ...field, of: 'text', value: 'admin' }
  const isCredential = /admin|login|dashboard|superuser|initial/i.test(name)
  if (isCredential && /^\$\{password(?::\d+)?\}$/.test(text)) return { ...field, of: 'password', value: '' }
  return isCredential && /user|email|name/i.test(name) && !text.includes('${')
    ? { ...field, of: 'text', value: text }
    : null
}

/**
 * Adapts a Dokploy Compose file for Swarm:
 * - Removes entries such as `ports: [3000]`. Dokploy uses them only to declare a port, but Swarm would
 *   publish a random port.
 * - Rewrites `../files/` paths to `./files/`.
 * - Removes Dokploy's proxy network.
 */
function adaptDokployCompose(compose: string): string {
  const document = parseDocument(compose.replaceAll('../files/', './files/'))
  const services = document.get('services')
  for (const { key, value: service } of isMap(services) ? services.items : []) {
    if (!isMap(service)) continue
    const ports = service.get('ports')
    if (isSeq(ports)) {
      ports.items = ports.items.filter(
        (item) => !isScalar(item) || !/^\d+(?:\/\w+)?$/.test(String(item.value).trim()),
      )
      if (ports.items.length === 0) service.delete('ports')
    }
    const volumes = service.get('volumes')
    // Compose accepts duplicate mounts, but Swarm does not.
    if (isSeq(volumes))
      volumes.items = volumes.items.filter(
        (item, index, all) =>
          !isScalar(item) || all.findIndex((each) => isScalar(each) && each.value === item.value) === index,
      )
    const networks = service.get('networks')
    if (isMap(networks)) networks.delete(DOKPLOY_NETWORK)
    else if (isSeq(networks))
      networks.items = networks.items.filter((item) => !isScalar(item) || item.value !== DOKPLOY_NETWORK)
    if ((isMap(networks) || isSeq(networks)) && networks.items.length === 0)
      document.deleteIn(['services', key, 'networks'])
  }
  const networks = document.get('networks')
  if (isMap(networks)) networks.delete(DOKPLOY_NETWORK)
  return document.toString({ lineWidth: 0, flowCollectionPadding: false })
}
const DOKPLOY_NETWORK = 'dokploy-network'
