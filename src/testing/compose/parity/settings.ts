// Reduces Compose's model and a loaded stack to the same flat form. A setting that Swarm only spells
// differently is renamed here. Changes of behavior belong in `deliberateChanges.ts`.
import { posix, relative } from 'node:path'
import type { ComposeFile } from '#core/compose/composeFile.ts'
import { variablesOf } from '#core/compose/load/loadFiles.ts'
import { parseGoDuration } from '#core/compose/load/units.ts'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import { AFTER_LABEL, parseStartOrder } from '#shared/compose/startOrder.ts'
import { parseBytes } from '#shared/text/units.ts'
import { getPath, listOf, recordOf, textOf } from '#shared/util/json.ts'
import { FOLDER_PLACEHOLDER, type LoadedProject } from './projectFolder.ts'

/** By path, such as `services.web.volumes./data.source`. */
export type Settings = Map<string, string>
type Fields = Readonly<Record<string, unknown>>

/** Sections whose keys the user chooses, and in which an empty value matters. */
const FREE_FORM = /\.(environment|labels|sysctls|options|driver_opts|args)\./
/** Sections whose keys are names, so `x-ui` is not an extension there. */
const NAME_SECTION = /^(services|networks|volumes|secrets|configs)$|\.depends_on$/
const MEANINGFUL_ZERO = /\.(replicas|parallelism|stop_grace_period|soft|hard|mode)$/
const DURATION = /\.(stop_grace_period|interval|timeout|start_period|start_interval|delay|monitor|window)$/

function flatten(value: unknown, path: string, result: Settings = new Map()): Settings {
  if (value === undefined || value === null) return result
  if (typeof value === 'object' && !Array.isArray(value)) {
    for (const [key, each] of Object.entries(value))
      if (!key.startsWith('x-') || FREE_FORM.test(`${path}.`) || NAME_SECTION.test(path))
        flatten(each, path ? `${path}.${key}` : key, result)
    return result
  }
  const written = typeof value === 'string' ? value : JSON.stringify(value)
  if (FREE_FORM.test(path)) return result.set(path, written)
  const text = DURATION.test(path) ? String(parseGoDuration(written) ?? written) : written
  const isDefault = ['', 'false', '[]'].includes(text) || (text === '0' && !MEANINGFUL_ZERO.test(path))
  return isDefault ? result : result.set(path, text)
}

const mapValues = (section: unknown, convert: (value: Fields, name: string) => unknown): Fields =>
  Object.fromEntries(
    Object.entries(recordOf(section)).map(([name, value]) => [name, convert(recordOf(value), name)]),
  )
const toSet = (items: unknown): Fields =>
  Object.fromEntries(listOf(items).map((each) => [textOf(each), true]))
/** A repeated key gets a suffix, so that a duplicate is a difference. */
function keyBy(items: unknown, keyOf: (item: Fields) => string): Record<string, Fields> {
  const result: Record<string, Fields> = {}
  for (const item of listOf(items).map(recordOf))
    result[keyOf(item) in result ? `${keyOf(item)} (again)` : keyOf(item)] = item
  return result
}
const toNumber = (value: unknown): number | undefined => (value === undefined ? undefined : Number(value))

/** The fields that Compose's model and the loader's model share. */
function normalizeService(service: Fields): Fields {
  const byTarget = (key: string, folder: string) =>
    mapValues(
      keyBy(service[key], (use) => posix.resolve(folder, textOf(use['target'] ?? use['source']))),
      ({ mode, ...use }) => ({
        ...use,
        target: undefined,
        mode: typeof mode === 'string' ? parseInt(mode, 8) : mode,
      }),
    )
  const deploy = recordOf(service['deploy'])
  return {
    ...service,
    exists: true,
    cap_add: toSet(service['cap_add']),
    cap_drop: toSet(service['cap_drop']),
    extra_hosts: toSet(listOf(service['extra_hosts']).map((each) => textOf(each).replace(/[=:]/, '='))),
    secrets: byTarget('secrets', '/run/secrets'),
    configs: byTarget('configs', '/'),
    ports: mapValues(
      keyBy(
        service['ports'],
        ({ published, target, protocol }) =>
          `${JSON.stringify(published || 0).replaceAll('"', '')}:${Number(target)}/${textOf(protocol) || 'tcp'}`,
      ),
      ({ mode, ...port }) => ({
        ...port,
        target: undefined,
        published: undefined,
        protocol: undefined,
        mode: mode || 'ingress',
      }),
    ),
    volumes: mapValues(
      keyBy(service['volumes'], ({ target }) => posix.join(textOf(target), '.')),
      (mount) => ({ ...mount, target: undefined }),
    ),
    networks: mapValues(service['networks'], (use) => ({
      ...use,
      joins: true,
      aliases: toSet(use['aliases']),
    })),
    ulimits: Object.fromEntries(
      Object.entries(recordOf(service['ulimits'])).map(([name, limit]) => [
        name,
        typeof limit === 'number' ? { soft: limit, hard: limit } : { soft: 0, hard: 0, ...recordOf(limit) },
      ]),
    ),
    deploy: {
      ...deploy,
      placement: {
        ...recordOf(deploy['placement']),
        constraints: toSet(getPath(deploy, 'placement', 'constraints')),
      },
      resources: mapValues(deploy['resources'], (limits) => ({ ...limits, cpus: toNumber(limits['cpus']) })),
    },
  }
}

const RESOURCE_KEYS = {
  cpus: 'deploy.resources.limits.cpus',
  mem_limit: 'deploy.resources.limits.memory',
  mem_reservation: 'deploy.resources.reservations.memory',
  pids_limit: 'deploy.resources.limits.pids',
  scale: 'deploy.replicas',
}

function addComposeService(name: string, model: Fields, result: Settings): void {
  const { restart, tmpfs, shm_size, depends_on, links, container_name, build, volumes_from, ...rest } =
    recordOf(model[name])
  // These are already applied to the model.
  const { profiles: _, label_file: _labelFile, env_file: _envFile, ...service } = rest
  const path = `services.${name}`
  const inherited = listOf(volumes_from).flatMap((other) => listOf(getPath(model, textOf(other), 'volumes')))
  flatten(
    normalizeService({ ...service, volumes: [...listOf(service['volumes']), ...inherited] }),
    path,
    result,
  )
  const fill = (key: string, value: unknown) => {
    for (const [each, text] of flatten(value, `${path}.${key}`)) if (!result.has(each)) result.set(each, text)
  }
  for (const [key, swarmKey] of Object.entries(RESOURCE_KEYS)) {
    fill(swarmKey, service[key] === -1 ? undefined : service[key])
    result.delete(`${path}.${key}`)
  }
  if (restart !== undefined && getPath(service, 'deploy', 'restart_policy') === undefined) {
    const [setting = '', max_attempts] = textOf(restart).split(':')
    fill('deploy.restart_policy', {
      condition: { no: 'none', 'on-failure': setting }[setting] ?? 'any',
      max_attempts,
    })
  }
  for (const each of [...listOf(tmpfs), ...(shm_size ? [`/dev/shm:size=${textOf(shm_size)}`] : [])]) {
    const [target, options = ''] = textOf(each).split(':')
    if (!result.has(`${path}.volumes.${target}.type`))
      fill(`volumes.${target}`, { type: 'tmpfs', tmpfs: { size: parseBytes(options.replace('size=', '')) } })
  }
  for (const [other, need] of Object.entries(recordOf(depends_on)))
    if (other in model) fill(`depends_on.${other}`, textOf(getPath(need, 'condition')).split('_')[1])
  const addAlias = (owner: string, alias: string) => {
    for (const network of alias === owner ? [] : Object.keys(recordOf(getPath(model, owner, 'networks'))))
      result.set(`services.${owner}.networks.${network}.aliases.${alias}`, 'true')
  }
  if (container_name) addAlias(name, textOf(container_name))
  for (const [owner = '', alias = owner] of listOf(links).map((link) => textOf(link).split(':')))
    addAlias(owner, alias)
  // An empty entrypoint replaces the image's, but the Engine treats an empty command like none.
  if (JSON.stringify(service['entrypoint']) === '[]') fill('entrypoint', [''])
  const secretIds = listOf(getPath(build, 'secrets')).map((use) =>
    textOf(getPath(use, 'target') ?? getPath(use, 'source')),
  )
  fill('build', build && { ...recordOf(build), secrets: toSet(secretIds) })
}

export function listComposeSettings(model: unknown): Settings {
  const { services, name, networks, volumes, secrets, configs } = recordOf(model)
  const withName = (section: unknown) =>
    mapValues(section, (object, key) => ({
      ...object,
      name: object['name'] === `${textOf(name)}_${key}` && !object['external'] ? undefined : object['name'],
    }))
  const result = flatten(mapValues({ networks, volumes, secrets, configs }, withName), '')
  for (const service of Object.keys(recordOf(services)))
    addComposeService(service, recordOf(services), result)
  return result.set('name', textOf(name))
}

/** Returns the text that the container gets, as Swarm's template engine would produce it. */
function expandTemplates(text: string): string {
  const actions = /\{\{"\{\{"\}\}|\{\{\s*\.(?:Service|Node|Task)\.[\w.]+\s*\}\}|\{\{/g
  return text.replace(actions, (action) =>
    action === '{{' ? '(rejected by Swarm)' : action.replace('{{"{{"}}', '{{'),
  )
}
const TEMPLATE_FIELDS =
  /^services\.[^.]+\.(environment\.|hostname$|volumes\..*\.source$)|^volumes\.[^.]+\.(labels|driver_opts)\./

export function listStackSettings({ source, stack, root }: LoadedProject, file: ComposeFile): Settings {
  const { lookup, substitute } = variablesOf(source)
  const expand = (text: string) => substitute(text, lookup).text
  const base = posix.join(
    FOLDER_PLACEHOLDER,
    relative(root, source.origin?.folder ?? '').replaceAll('\\', '/'),
  )
  const builds = readProjectRecord(source)?.builds ?? {}
  const services = file.services.map(({ name, ...service }) => {
    const { [AFTER_LABEL]: after = '', ...labels } = service.deploy?.labels ?? {}
    const build = builds[name]
    const args = build?.args.map((arg) => expand(arg).split(/=(.*)/s)) ?? []
    const fields = {
      ...service,
      ignored: undefined,
      networks: Object.keys(service.networks ?? {}).length > 0 ? service.networks : { default: null },
      deploy: { ...service.deploy, labels },
      depends_on: Object.fromEntries(
        (parseStartOrder(after) ?? []).map((need) => [need.service, need.condition]),
      ),
      build: build && {
        context: posix.resolve(base, expand(build.context)),
        dockerfile: build.inline === undefined ? expand(build.dockerfile) : undefined,
        dockerfile_inline: build.inline && expand(build.inline),
        target: build.target && expand(build.target),
        pull: build.pull && expand(build.pull),
        no_cache: build.noCache && expand(build.noCache),
        secrets: toSet(build.secrets?.map(({ id }) => id)),
        args: Object.fromEntries(args.map(([key = '', value = lookup(key)]) => [key, value])),
      },
    }
    return [name, normalizeService(fields)] as const
  })
  // Compose leaves out the objects that no service uses.
  const used = (kind: 'networks' | 'volumes' | 'secrets' | 'configs') =>
    Object.fromEntries(
      Object.entries(file[kind]).filter(([key]) =>
        services.some(([, service]) =>
          Object.entries(recordOf(service[kind])).some(
            ([name, use]) => (kind === 'networks' ? name : getPath(use, 'source')) === key,
          ),
        ),
      ),
    )
  const withContent = (section: unknown) =>
    mapValues(section, ({ data, file: path, ...object }) => ({
      ...object,
      file: path && posix.resolve(base, textOf(path).replace(root, FOLDER_PLACEHOLDER)),
      content: data instanceof Uint8Array ? Buffer.from(data).toString() : undefined,
    }))
  const model = {
    name: stack,
    services: Object.fromEntries(services),
    networks: used('networks'),
    volumes: used('volumes'),
    secrets: withContent(used('secrets')),
    configs: withContent(used('configs')),
  }
  return new Map(
    [...flatten(model, '')].map(([path, text]) => [
      path,
      (TEMPLATE_FIELDS.test(path) ? expandTemplates(text) : text).replaceAll(root, FOLDER_PLACEHOLDER),
    ]),
  )
}
