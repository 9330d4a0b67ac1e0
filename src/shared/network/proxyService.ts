// Builds the service definition for Traefik, the reverse proxy in front of apps.
import { pinnedImage, pinnedVersion } from '../imageTags.ts'
import { parseJsonLabel } from '../swarm/jsonLabel.ts'
import { maskDnsValues, proxyOptions, type ProxyOptions } from '../model/apps/proxy.ts'
import { serviceDraft, type ServiceDraft } from '../services/serviceSpec.ts'

export const proxyVersion = `Traefik ${pinnedVersion('traefik')}`
export const proxyImage = pinnedImage('traefik')
/** The Traefik image requires Docker API 1.40, which Docker Engine 19.03 introduced. */
export const minEngineVersion = '19.03'
export const proxyName = 'traefik'
export const proxyPorts = [80, 443] as const

export const proxyNetwork = {
  kind: 'network.create',
  name: proxyName,
  attachable: true,
} as const

export const isTraefik = (image: string): boolean => /(?:^|\/)traefik(?:[:@]|$)/.test(image)

/**
 * Returns true if this Traefik image cannot discover services on this Docker Engine. Docker Engine 29 and
 * later reject the API version that older Traefik releases use. Traefik fixed this in 2.11.31 and 3.6.1.
 */
export function isTooOldFor(engineVersion: string, image: string): boolean {
  const [, major, minor, patch] = /traefik:v?(\d+)\.(\d+)(?:\.(\d+))?/.exec(image)?.map(Number) ?? []
  if (major === undefined || minor === undefined || !(parseInt(engineVersion, 10) >= 29)) return false
  const [lastMinor, lastPatch] = major === 2 ? [11, 30] : [6, 0]
  // A tag such as `v3.6` could be any patch release, so it does not count as too old.
  const isAffectedPatch = minor === lastMinor && patch !== undefined && patch <= lastPatch
  return major < 2 || (major <= 3 && (minor < lastMinor || isAffectedPatch))
}

const proxyLabelKey = 'swarmdeck.proxy'
/** Returns null if Swarmdeck did not set up this Traefik service. */
export const readProxySettings = (labels: Readonly<Record<string, string>>): ProxyOptions | null =>
  parseJsonLabel(proxyOptions, labels[proxyLabelKey])

export const proxyLabels = ({ node, email, staging, redirect, domain, dns }: ProxyOptions) => ({
  [proxyLabelKey]: JSON.stringify({
    node,
    email,
    staging,
    redirect,
    domain,
    dns: dns ? maskDnsValues(dns, null) : undefined,
  }),
})

/** Marks the secrets and configs that Swarmdeck created for Traefik. The value is their purpose. */
export const PROXY_FILE_LABEL = 'swarmdeck.proxy.file'

/** The constraint that pins Traefik to its manager. */
export const hostnameConstraint = (node: string): string => `node.hostname==${node}`

const resolver = '--certificatesResolvers.letsencrypt.acme'
const stagingServer = `${resolver}.caServer=https://acme-staging-v02.api.letsencrypt.org/directory`
const redirection = '--entryPoints.web.http.redirections.entryPoint'
const defaultRule = '--providers.swarm.defaultRule'

/** Traefik allows 60 seconds for a request and its body by default, which cuts off long uploads. */
export const READ_TIMEOUT_ARGS = ['web', 'websecure'].map(
  (entryPoint) => `--entryPoints.${entryPoint}.transport.respondingTimeouts.readTimeout=30m`,
)

/** Keeps Traefik from dropping requests while tasks are replaced. */
export const TASK_SWITCH_ARGS = [
  // When Docker shuts down a task, it waits only 2 seconds before stopping the container. Refresh every
  // second, so that Traefik stops routing to the task before then.
  '--providers.swarm.refreshSeconds=1',
  '--providers.providersThrottleDuration=0',
  // Connections to a removed task hang instead of being refused. A short timeout lets Traefik try another
  // task quickly.
  '--serversTransport.forwardingTimeouts.dialTimeout=1s',
]

export function proxyArgs({ email, staging, redirect, domain, dns }: ProxyOptions): string[] {
  return [
    '--global.checkNewVersion=false',
    '--providers.swarm.endpoint=unix:///var/run/docker.sock',
    '--providers.swarm.exposedByDefault=false',
    `--providers.swarm.network=${proxyNetwork.name}`,
    ...TASK_SWITCH_ARGS,
    ...(domain === '' ? [] : [`${defaultRule}=Host(\`{{ .Name }}.${domain}\`)`]),
    '--entryPoints.web.address=:80',
    '--entryPoints.websecure.address=:443',
    ...READ_TIMEOUT_ARGS,
    // A default resolver lets services get certificates without extra labels.
    '--entryPoints.websecure.http.tls.certResolver=letsencrypt',
    ...(redirect ? [`${redirection}.to=websecure`, `${redirection}.scheme=https`] : []),
    `${resolver}.email=${email}`,
    // Store staging certificates in a separate file, or Traefik would keep serving them after a switch to production.
    `${resolver}.storage=/certificates/${staging ? 'staging' : 'acme'}.json`,
    dns ? `${resolver}.dnsChallenge.provider=${dns.provider}` : `${resolver}.httpChallenge.entryPoint=web`,
    ...(staging ? [stagingServer] : []),
  ]
}

const optionName = (arg: string): string => (arg.split('=')[0] ?? arg).toLowerCase()

/**
 * Returns the Traefik arguments for `settings`. A read timeout that is already in `args` is kept, because the
 * user may have set it.
 */
const desiredArgs = (args: readonly string[], settings: ProxyOptions): string[] =>
  proxyArgs(settings).map((arg) =>
    READ_TIMEOUT_ARGS.includes(arg)
      ? (args.find((each) => optionName(each) === optionName(arg)) ?? arg)
      : arg,
  )

/** Applies new settings and preserves manually added arguments. */
export function updateProxyArgs(
  args: readonly string[],
  settings: ProxyOptions,
  previous = settings,
): string[] {
  const names = [...proxyArgs(settings), ...proxyArgs({ ...settings, dns: previous.dns })].map(optionName)
  const managed = [stagingServer, redirection, defaultRule, ...names]
  const isManaged = (arg: string): boolean =>
    managed.some((name) => arg.toLowerCase().startsWith(name.toLowerCase()))
  return [...desiredArgs(args, settings), ...args.filter((arg) => !isManaged(arg))]
}

/**
 * Whether Traefik is missing an argument that this Swarmdeck release would set, for example after an upgrade.
 */
export const hasOutdatedArgs = (args: readonly string[], settings: ProxyOptions): boolean =>
  desiredArgs(args, settings).some((arg) => !args.includes(arg))

export const proxyDraft = (settings: ProxyOptions): ServiceDraft =>
  serviceDraft.parse({
    name: proxyName,
    image: proxyImage,
    mode: { kind: 'replicated', replicas: 1 },
    args: proxyArgs(settings),
    labels: proxyLabels(settings),
    // Host mode preserves client IP addresses.
    ports: proxyPorts.map((port) => ({ published: port, target: port, mode: 'host' })),
    mounts: [
      { type: 'bind', source: '/var/run/docker.sock', target: '/var/run/docker.sock', readOnly: true },
      { type: 'volume', source: 'traefik-certificates', target: '/certificates' },
    ],
    networks: [proxyNetwork.name],
    constraints: ['node.role==manager', hostnameConstraint(settings.node)],
  })

export const takesWebPort = (published: number | null | undefined): boolean =>
  proxyPorts.some((port) => port === published)
