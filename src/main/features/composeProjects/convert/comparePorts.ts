// Checks that a planned stack would publish exactly the ports of a Compose project, on the same addresses.
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { CHANGED_PORTS_LABEL, formatListener, readRelayedPorts } from '#shared/network/portRelay.ts'
import { readPorts } from '#shared/services/serviceSettings.ts'
import { listExposedTargets, toExposedService } from '#shared/state/serviceExposure.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { DesiredService } from '../../stacks/index.ts'
import { finding } from './finding.ts'
import type { InspectedContainer } from './inspectProject.ts'

type Service = Pick<DesiredService, 'key' | 'name' | 'spec'>
type Port = InspectedContainer['ports'][number] & { readonly usesMesh?: boolean }

const MIN_RANDOM_PORT = 32_768

export function compareProjectPorts(
  containers: ReadonlyArray<Pick<InspectedContainer, 'service' | 'ports'>>,
  services: readonly Service[],
): PlanFinding[] {
  const relayed = services.flatMap(({ spec }) => readRelayedPorts(spec.Labels))
  return services.flatMap((service) => {
    const { key, spec } = service
    const own = containers.filter((each) => each.service === key)
    const networks = spec.TaskTemplate?.Networks ?? []
    // Docker ignores published ports on the host network.
    if (own.length === 0 || networks.some((each) => each.Target === 'host')) return []
    return compareService(
      service,
      own.flatMap(({ ports }) => ports),
      [
        ...readPorts(spec).map((port) => ({
          ...port,
          address: '',
          published: port.published ?? 0,
          usesMesh: port.mode !== 'host',
        })),
        ...relayed.filter((port) => port.service === key).map((port) => ({ ...port, protocol: 'tcp' })),
      ],
    )
  })
}

function compareService(service: Service, current: readonly Port[], planned: readonly Port[]): PlanFinding[] {
  const { name, spec } = service
  const [before, after] = [Map.groupBy(current, targetOf), Map.groupBy(planned, targetOf)]
  const lost = current.filter((port) => !after.get(targetOf(port))?.some((each) => isKept(port, each)))
  const opened = planned.filter(
    (port) => port.usesMesh || !before.get(targetOf(port))?.some((each) => isKept(each, port)),
  )
  if (lost.length + opened.length === 0) return []
  const chosen = new Set((spec.Labels?.[CHANGED_PORTS_LABEL] ?? '').split(/\s*,\s*/))
  const changed = [...lost.filter((port) => !isAdvisedAgainst(service, port)), ...opened].map(targetOf)
  const isChosen = changed.every((target) => chosen.has(target))
  const changes = [
    ...(lost.length > 0 ? [`no longer publish ${formatPorts(lost)}`] : []),
    ...(opened.length > 0 ? [`publish ${formatPorts(opened)}`] : []),
  ]
  const label = `${CHANGED_PORTS_LABEL}=${[...new Set([...chosen, ...changed])].filter(Boolean).join(',')}`
  const hint = [
    opened.some(({ address }) => address === '')
      ? 'Other machines can connect, even if ufw blocks the port.'
      : 'Programs that connect to a removed port will fail.',
    ...(isChosen
      ? []
      : [
          `Check the service’s ports, their variables and your choices for them. To accept the change, add “${label}” under deploy.labels.`,
        ]),
  ]
  const message = `${name} will ${changes.join(', and will ')}.`
  return [
    { ...finding(isChosen ? 'warning' : 'error', 'plan.projectPorts', message, hint.join(' ')), item: name },
  ]
}

const targetOf = ({ target, protocol }: Port): string => `${target}/${protocol}`

const isKept = (current: Port, planned: Port): boolean =>
  current.address === planned.address &&
  (current.published === planned.published ||
    (planned.published === 0 && current.published >= MIN_RANDOM_PORT))

/** The plan offers “Do not publish” for such a port, so following that advice must not block it. */
function isAdvisedAgainst({ name, spec }: Service, { address, target }: Port): boolean {
  const service = toExposedService(name, { ...spec, EndpointSpec: { Ports: [{ TargetPort: target }] } })
  return (
    address === '' &&
    (['databasePort', 'traefikApi'] as const).some((kind) => listExposedTargets(service, kind).length > 0)
  )
}

const formatPorts = (ports: readonly Port[]): string =>
  formatList(
    ports.map((port) => {
      const listener = port.address === '' ? `${port.published}` : formatListener(port)
      return `${listener === '0' ? '' : `${listener}:`}${targetOf(port)}${port.usesMesh ? ' on every node' : ''}`
    }),
    5,
  )
