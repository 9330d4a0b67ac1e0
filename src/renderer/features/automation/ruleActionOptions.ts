// The actions that a rule can run, each with its default settings.
import { hasRequiredRole } from '#shared/access/access.ts'
import { DEFAULT_EXEC_TIMEOUT_SECONDS } from '#shared/actions/exec.ts'
import { allNodes, freeSpace } from '#shared/actions/images.ts'
import { getAffectedResources, getRequiredRole, type Action } from '#shared/actions/index.ts'
import { isJob, runsToCompletion, type Service } from '#shared/model/swarm/service.ts'
import { defaultVerifyImage } from '#shared/model/setup/setupChoices.ts'
import type { ClusterSnapshot } from '#api/clusterHooks.ts'

interface Option {
  readonly value: string
  readonly label: string
}

export interface RuleChoice {
  readonly group: 'Services' | 'Stacks and data' | 'Nodes' | 'Cluster'
  readonly label: string
  /** The preselected trigger. Defaults to a schedule. */
  readonly trigger?: 'load' | 'commit'
  readonly targets?: {
    readonly label: string
    readonly options: readonly Option[]
    readonly whenEmpty: string
  }
  /** Creates the initial action. It may be invalid until the user fills in the required fields. */
  readonly create: (target: string) => Action
  /** Returns the suggested name for a new rule. If omitted, `label` is used as the name. */
  readonly name?: (targetLabel: string) => string
}

export const SCALE_BY_LOAD = 'Scale based on load'

export const freeSpaceOnAllNodes = (): Action =>
  freeSpace.schema.parse({ kind: 'image.prune', nodes: [allNodes] })

export const stacksOf = ({ services }: Pick<ClusterSnapshot, 'services'>): string[] =>
  [...new Set(services.flatMap(({ stack }) => stack ?? []))].toSorted()

export const nodeOptions = ({ nodes }: Pick<ClusterSnapshot, 'nodes'>): Option[] =>
  nodes.map(({ id, hostname }) => ({ value: id, label: hostname }))

export const isScalable = ({ mode }: Service): boolean => mode.kind === 'replicated'

const toOptions = (names: readonly string[]): Option[] => names.map((name) => ({ value: name, label: name }))

export function ruleChoices(cluster: ClusterSnapshot): RuleChoice[] {
  const { connection, services } = cluster
  const find = (name: string) => services.find((service) => service.name === name)
  const getServiceTargets = (predicate: (service: Service) => boolean, label = 'Service') => ({
    label,
    options: toOptions(services.filter(predicate).map(({ name }) => name)),
    whenEmpty: `This cluster has no suitable ${label.toLowerCase()}.`,
  })
  const nodes = {
    label: 'Node',
    options: nodeOptions(cluster),
    whenEmpty: 'The node list has not loaded yet.',
  }
  const restart = (service: string): Action => ({ kind: 'service.restart', service })
  const scale = (service: string): Action => {
    const mode = find(service)?.mode
    return { kind: 'service.scale', service, replicas: mode?.kind === 'replicated' ? mode.replicas : 1 }
  }
  const setAvailability = (verb: string, availability: 'active' | 'pause'): RuleChoice => ({
    group: 'Nodes',
    label: `${verb} a node`,
    targets: nodes,
    create: (node) => ({ kind: 'node.availability', node, availability }),
    name: (node) => `${verb} ${node}`,
  })
  const all: RuleChoice[] = [
    {
      group: 'Services',
      label: 'Run a job',
      targets: {
        ...getServiceTargets(runsToCompletion, 'Job'),
        whenEmpty: 'This cluster has no jobs. Create a service in replicated job or global job mode first.',
      },
      create: restart,
      name: (job) => `Run ${job}`,
    },
    {
      group: 'Services',
      label: 'Run a command in a container',
      targets: getServiceTargets((service) => !isJob(service)),
      create: (service) => ({
        kind: 'service.exec',
        service,
        command: '',
        tasks: 'one',
        timeoutSeconds: DEFAULT_EXEC_TIMEOUT_SECONDS,
      }),
    },
    {
      group: 'Services',
      label: 'Update the image of a service',
      targets: getServiceTargets(() => true),
      create: (service) => ({
        kind: 'service.image',
        service,
        image: find(service)?.image.replace(/@.*$/, '') ?? '',
        newest: 'build',
      }),
    },
    {
      group: 'Services',
      label: 'Restart a service',
      targets: getServiceTargets((service) => !runsToCompletion(service)),
      create: restart,
      name: (service) => `Restart ${service}`,
    },
    { group: 'Services', label: 'Scale a service', targets: getServiceTargets(isScalable), create: scale },
    {
      group: 'Services',
      label: SCALE_BY_LOAD,
      trigger: 'load',
      targets: getServiceTargets(isScalable),
      create: scale,
    },
    {
      group: 'Stacks and data',
      label: 'Deploy a stack from Git',
      trigger: 'commit',
      targets: {
        label: 'Stack',
        options: toOptions(stacksOf(cluster)),
        whenEmpty: 'This cluster has no stacks.',
      },
      create: (stack) => ({ kind: 'stack.deployNewest', stack }),
      name: (stack) => `Deploy ${stack} from Git`,
    },
    {
      group: 'Stacks and data',
      label: 'Back up data',
      create: () => ({
        kind: 'backup.create',
        sources: [],
        hostFolders: true,
        destination: '',
        meanwhile: 'run',
      }),
    },
    { group: 'Nodes', label: 'Free space', create: freeSpaceOnAllNodes },
    {
      group: 'Nodes',
      label: 'Pull an image',
      create: () => ({ kind: 'image.pull', image: '', nodes: [allNodes] }),
    },
    {
      group: 'Nodes',
      label: 'Drain a node',
      targets: nodes,
      create: (node) => ({ kind: 'node.drain', node, scaleUpFirst: false }),
      name: (node) => `Drain ${node}`,
    },
    setAvailability('Pause', 'pause'),
    setAvailability('Activate', 'active'),
    { group: 'Nodes', label: 'Update nodes', create: () => ({ kind: 'node.update' }) },
    {
      group: 'Cluster',
      label: 'Rebalance services',
      create: () => ({ kind: 'cluster.rebalance', services: [] }),
    },
    {
      group: 'Cluster',
      label: 'Test the overlay network',
      create: () => ({ kind: 'cluster.testOverlay', image: defaultVerifyImage }),
    },
    {
      group: 'Cluster',
      label: 'Rotate a join token',
      create: () => ({ kind: 'swarm.rotateToken', role: 'worker' }),
    },
    { group: 'Cluster', label: 'Rotate the CA', create: () => ({ kind: 'swarm.rotateCa' }) },
  ]
  return all.filter(({ create }) => {
    const action = create('any')
    const hasRole = connection.role === undefined || hasRequiredRole(connection.role, getRequiredRole(action))
    return hasRole && (connection.stacks === undefined || getAffectedResources([action]) !== null)
  })
}
