// The default health check and init process of a project's tasks. Changing one restarts the tasks.
import { createHash } from 'node:crypto'
import { ignoresStartInterval } from '#shared/model/swarm/node.ts'
import { STANDARD_PORTS } from '#shared/databases/databasePorts.ts'
import type { ContainerSpec, ServiceSpec } from '#shared/services/dockerSpec.ts'
import { stableStringify, withPath } from '#shared/util/json.ts'
import { SECOND_NS } from '#shared/util/unitSizes.ts'
import { buildStartupCheck, isStartupCheck } from '../../images/index.ts'
import { canonicalizeSpec } from '../../services/index.ts'
import {
  canRunTwice,
  isAwaitedDatabase,
  isPortCheckOff,
  isProxied,
  isSite,
  listSitePorts,
  takesDefaults,
  type ImageFacts,
  type ProjectService,
  type UpdateFacts,
} from './sites.ts'

/** A hash of the requested settings and of the resulting ones. It tells a default from a setting that the user removed. */
export const DEFAULTS_LABEL = 'swarmdeck.task-defaults'
/** A version that crashes before its first probe gets no request, and the old task keeps serving meanwhile. */
const START_FIRST_PROBE_NS = 4 * SECOND_NS
const STOP_FIRST_PROBE_NS = SECOND_NS
const DOCKER_START_INTERVAL_NS = 5 * SECOND_NS
const START_PERIOD_NS = 120 * SECOND_NS
/** How long a port check waits. A published port, such as a debugger's, may never be opened. */
const PORT_LIMIT_S = { proxied: 300, published: 120 }
/** The entrypoints of the Node.js, PHP and Temurin images only run the command. Others, such as s6, may need to be PID 1. */
const PLAIN_ENTRYPOINT = /^(|docker-entrypoint\.sh|docker-php-entrypoint|\/__cacert_entrypoint\.sh)$/
const INIT_PROGRAM = /(^|[/\s])(\w*[_-]?init|systemd|s6-[\w-]+|tini|runsvdir)(\s|$)/
/** During a recovery, PostgreSQL listens but rejects connections. Only then does this program exit with 1. */
const POSTGRES_IS_READY =
  'pg_isready -q -U "${POSTGRES_USER:-postgres}" -d template1; [ $? != 1 ] || exit 1; '

export const containerOf = (spec: ServiceSpec | undefined): ContainerSpec =>
  spec?.TaskTemplate?.ContainerSpec ?? {}

export const hasPortCheck = (spec: ServiceSpec | undefined): boolean =>
  isStartupCheck(containerOf(spec).Healthcheck?.Test ?? [])

function formatSettings(spec: ServiceSpec): string {
  const { Healthcheck, Init } = containerOf(canonicalizeSpec(spec, new Map()))
  return stableStringify([Healthcheck ?? null, Init ?? null])
}

const hashSettings = (service: ProjectService, result: ServiceSpec, facts: UpdateFacts): string =>
  createHash('sha256')
    .update([formatSettings(service.spec), isPortCheckOff(service, facts), formatSettings(result)].join())
    .digest('hex')
    .slice(0, 12)

function withSettings(service: ProjectService, { Healthcheck, Init }: ContainerSpec, facts: UpdateFacts) {
  const path = ['TaskTemplate', 'ContainerSpec']
  const spec = withPath(
    withPath(service.spec, [...path, 'Healthcheck'], Healthcheck),
    [...path, 'Init'],
    Init,
  )
  return formatSettings(spec) === formatSettings(service.spec)
    ? service.spec
    : withPath(spec, ['Labels', DEFAULTS_LABEL], hashSettings(service, spec, facts))
}

/** True if the service's health check and init process result from the settings that are requested now. */
export function hasSameRequest(service: ProjectService, facts: UpdateFacts): boolean {
  const current = service.live?.spec ?? service.spec
  return (
    formatSettings(current) === formatSettings(service.spec) ||
    current.Labels?.[DEFAULTS_LABEL] === hashSettings(service, current, facts)
  )
}

export const keepTaskDefaults = (service: ProjectService, facts: UpdateFacts): ServiceSpec =>
  service.live && hasSameRequest(service, facts)
    ? withSettings(service, containerOf(service.live.spec), facts)
    : service.spec

export function withTaskDefaults(service: ProjectService, facts: UpdateFacts): ServiceSpec {
  if (isAwaitedDatabase(service, facts)) return withDatabaseCheck(service, facts)
  if (!takesDefaults(service, facts)) return service.spec
  const image = facts.images?.get(service.name)
  const kept = containerOf(keepTaskDefaults(service, facts))
  const own = containerOf(service.spec)
  // A site finishes its requests without an init process, and start-first does not wait for it.
  const needsInit = image ? canUseInit(own, image) || undefined : kept.Init
  const Init = own.Init ?? (isSite(service, facts) ? undefined : needsInit)
  const Healthcheck = image || own.Healthcheck?.Test ? chooseCheck(service, image, facts) : kept.Healthcheck
  return withSettings(service, { Healthcheck, Init }, facts)
}

/** The official images open their port only after they have set up a new database. */
function withDatabaseCheck(service: ProjectService, facts: UpdateFacts): ServiceSpec {
  const [own, image] = [containerOf(service.spec), facts.images?.get(service.name)]
  if (!image) return keepTaskDefaults(service, facts)
  if (own.Healthcheck?.Test || image.check || !image.hasShell) return service.spec
  const ports = new Set([...STANDARD_PORTS, ...(facts.record?.listensOn[service.key] ?? [])])
  const interval = [...facts.state.nodes.values()].some(ignoresStartInterval)
    ? { Interval: START_FIRST_PROBE_NS }
    : { StartInterval: STOP_FIRST_PROBE_NS }
  const check = buildStartupCheck([...ports], PORT_LIMIT_S.proxied, POSTGRES_IS_READY)
  return withSettings(service, { ...own, Healthcheck: { ...check, ...interval } }, facts)
}

/** As PID 1, a program without a handler ignores SIGTERM, so each update would wait for SIGKILL. */
function canUseInit(own: ContainerSpec, { entrypoint = [], command = [] }: ImageFacts): boolean {
  const hasOwnSettings = [own.Command, own.StopSignal, own.StopGracePeriod].some(
    (each) => each !== undefined && each !== null,
  )
  return (
    !hasOwnSettings &&
    PLAIN_ENTRYPOINT.test(entrypoint.join(' ')) &&
    !INIT_PROGRAM.test((own.Args?.length ? own.Args : command).join(' '))
  )
}

function chooseCheck(service: ProjectService, image: ImageFacts | undefined, facts: UpdateFacts) {
  const { key, spec } = service
  const own = containerOf(spec).Healthcheck
  const isServer = isSite(service, facts)
  const startsFirst = spec.UpdateConfig
    ? spec.UpdateConfig.Order === 'start-first'
    : canRunTwice(service, facts)
  const probeNs = startsFirst ? START_FIRST_PROBE_NS : STOP_FIRST_PROBE_NS
  const hasOldEngine = [...facts.state.nodes.values()].some(ignoresStartInterval)
  if (!own?.Test && !image?.check) {
    const ports = isServer && startsFirst && image?.hasShell ? listSitePorts(service, facts) : []
    // A name resolves only once a task is healthy, so a check would crash a proxy that is created at the same time.
    const isTooEarly = !service.live && facts.record?.upstreams[key]?.isNeededAtOnce
    if (ports.length === 0 || isPortCheckOff(service, facts) || isTooEarly) return own
    const check = buildStartupCheck(ports, PORT_LIMIT_S[isProxied(service, facts) ? 'proxied' : 'published'])
    return { ...check, ...(hasOldEngine ? { Interval: probeNs } : { StartInterval: probeNs }) }
  }
  const isDeclined = facts.record?.choices[`services.${key}.healthcheck.start_period`]?.on === false
  if (own?.Test?.[0] === 'NONE' || hasOldEngine || isDeclined) return own
  const read = (name: 'Interval' | 'StartPeriod' | 'StartInterval') =>
    own?.[name] || image?.check?.[name] || 0
  // A dependent waits for this check, and an early probe could pass while the service is still being set up.
  if (!isServer && own?.Test && !own.StartPeriod) return own
  // After the start period, Docker waits a whole interval for the next probe.
  const isLate = (read('Interval') || 30 * SECOND_NS) > DOCKER_START_INTERVAL_NS
  return {
    ...own,
    ...(isLate && read('StartPeriod') < START_PERIOD_NS && { StartPeriod: START_PERIOD_NS }),
    ...(isServer &&
      !read('StartInterval') &&
      (isLate || read('StartPeriod') > 0) && { StartInterval: probeNs }),
  }
}
