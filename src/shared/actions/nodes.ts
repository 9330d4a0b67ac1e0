// Actions on nodes and on the distribution of tasks across them.
import { z } from 'zod'
import { labelChanges } from '../swarm/labelChanges.ts'
import { availability, type SwarmNode } from '../model/swarm/node.ts'
import { labels } from '../services/serviceSpec.ts'
import { defaultVerifyImage } from '../model/setup/setupChoices.ts'
import { shellLine } from '../text/shellQuote.ts'
import { acceptDataLoss, acceptOutage, describeAction, labelsFor } from './describeAction.ts'
import { reference } from '../model/reference.ts'

const onNode = labelsFor('node')
const role = z.enum(['manager', 'worker'])
/** Other nodes that are drained in the same request, and therefore cannot take over this node's tasks. */
const together = z.array(reference).max(10_000).optional()

const toAvailability = (node: Pick<SwarmNode, 'id' | 'availability'>, to: 'active' | 'pause') =>
  ({ kind: 'node.availability', node: node.id, availability: to, from: node.availability }) as const

export const setAvailability = describeAction(
  z.object({
    kind: z.literal('node.availability'),
    node: reference,
    availability,
    from: availability.optional(),
    acceptDataLoss,
  }),
  {
    repeats: true,
    offers: [
      {
        on: 'node',
        label: 'Pause',
        keywords: 'cordon',
        toAction: (node) => (node.availability === 'pause' ? null : toAvailability(node, 'pause')),
      },
      {
        on: 'node',
        label: 'Activate',
        keywords: 'uncordon resume',
        toAction: (node) => (node.availability === 'active' ? null : toAvailability(node, 'active')),
      },
    ],
    verb: (action) => ({ active: 'Activate', pause: 'Pause', drain: 'Drain' })[action.availability],
    labels: ({ node, availability: to }) => {
      const gerund = { drain: 'Draining', pause: 'Pausing', active: 'Activating' }[to]
      return onNode(node, `${gerund} ${node}`, `set to ${to}`)
    },
    commands: ({ node, availability: to }) => [
      shellLine(['docker', 'node', 'update', '--availability', to, node]),
    ],
  },
)

export const labelNode = describeAction(
  z.object({
    kind: z.literal('node.labels'),
    node: reference,
    labels,
    from: labels.optional(),
    acceptDataLoss,
  }),
  {
    verb: () => 'Change labels of',
    labels: ({ node }) => onNode(node, `Labeling ${node}`, 'change its labels'),
    commands: ({ node, labels: to, from }) => {
      const { added, changed, removed } = labelChanges(from ?? {}, to)
      const flags = [
        ...[...added, ...changed].flatMap((key) => ['--label-add', `${key}=${to[key] ?? ''}`]),
        ...removed.flatMap((key) => ['--label-rm', key]),
      ]
      return flags.length === 0 ? [] : [shellLine(['docker', 'node', 'update', ...flags, node])]
    },
  },
)

/**
 * Promotes or demotes a node. A demotion that would break quorum fails with `swarm.quorumAtRisk`. Set `force`
 * to override this.
 */
export const changeRole = describeAction(
  z.object({
    kind: z.literal('node.role'),
    node: reference,
    role,
    from: role.optional(),
    force: z.boolean().default(false),
    acceptDataLoss,
  }),
  {
    offers: [
      {
        on: 'node',
        label: 'Promote',
        keywords: 'manager role',
        toAction: ({ id, role: current }) =>
          current === 'worker' ? { kind: 'node.role', node: id, role: 'manager', from: current } : null,
      },
      {
        on: 'node',
        label: 'Demote',
        keywords: 'worker role',
        toAction: ({ id, role: current }, { managers }) =>
          current === 'manager' && managers > 1
            ? { kind: 'node.role', node: id, role: 'worker', from: current }
            : null,
      },
    ],
    verb: (action) => (action.role === 'manager' ? 'Promote' : 'Demote'),
    labels: ({ node, role: to, force }) => {
      const [gerund, verb] = to === 'manager' ? ['Promoting', 'promote'] : ['Demoting', 'demote']
      return onNode(node, `${gerund} ${node}`, `${verb} to ${to}${force ? ' by force' : ''}`)
    },
    commands: ({ node, role: to }) => [
      shellLine(['docker', 'node', to === 'manager' ? 'promote' : 'demote', node]),
    ],
  },
)

/**
 * Drains a node and waits until it is empty. With `scaleUpFirst`, its single-replica services temporarily get a
 * second replica on another node to avoid downtime.
 */
export const drainNode = describeAction(
  z.object({
    kind: z.literal('node.drain'),
    node: reference,
    from: availability.optional(),
    scaleUpFirst: z.boolean().default(false),
    /** Before the drain, moves the services that have data on the node to this node. */
    moveTo: reference.optional(),
    together,
    acceptDataLoss,
  }),
  {
    repeats: true,
    offers: [
      {
        on: 'node',
        label: 'Drain',
        keywords: 'empty evacuate maintenance',
        toAction: ({ id, availability: current }) =>
          current === 'drain' ? null : { kind: 'node.drain', node: id, from: current },
      },
    ],
    verb: () => 'Drain',
    labels: ({ node, scaleUpFirst, moveTo }) => {
      if (moveTo !== undefined)
        return onNode(
          node,
          `Moving all from ${node} to ${moveTo}`,
          `move its services to ${moveTo} before a drain`,
        )
      const suffix = scaleUpFirst ? ', starting replacement tasks first' : ''
      return onNode(node, `Draining ${node}`, `drain and wait until the node has no tasks${suffix}`)
    },
    commands: ({ node }) => [shellLine(['docker', 'node', 'update', '--availability', 'drain', node])],
  },
)

/**
 * Drains the node, makes it leave the swarm, and removes it. With `force`, a node that is down or not responding
 * is removed immediately. A manager is demoted first, with the same quorum check as `node.role`.
 */
export const removeNode = describeAction(
  z.object({
    kind: z.literal('node.remove'),
    node: reference,
    force: z.boolean().default(false),
    together,
    /**
     * The node's original role, set by the backend. A manager is demoted first, so after an interrupted
     * removal it would look like any other worker.
     */
    was: role.optional(),
    acceptDataLoss,
  }),
  {
    role: 'admin',
    offers: [
      {
        on: 'node',
        label: 'Remove',
        keywords: 'delete rm leave',
        toAction: ({ id }, { connectedNode }) =>
          id === connectedNode ? null : { kind: 'node.remove', node: id },
      },
    ],
    verb: () => 'Remove',
    labels: ({ node, force }) =>
      onNode(node, `Removing ${node}`, `remove from the swarm${force ? ' by force' : ''}`),
    commands: ({ node, force }) => [shellLine(['docker', 'node', 'rm', ...(force ? ['--force'] : []), node])],
  },
)

/** Restarts the services one at a time, so that the scheduler spreads their tasks again. */
export const rebalance = describeAction(
  z.object({
    kind: z.literal('cluster.rebalance'),
    services: z.array(reference).min(1).max(500),
    acceptDataLoss,
    acceptOutage,
  }),
  {
    repeats: true,
    verb: () => 'Rebalance',
    labels: ({ services }) => {
      const subject = services.length === 1 ? (services[0] ?? '') : `${services.length} services`
      return labelsFor('cluster')(
        services.join(', '),
        `Rebalancing ${subject}`,
        'restart services one at a time to spread their tasks',
      )
    },
    commands: ({ services }) =>
      services.map((each) => shellLine(['docker', 'service', 'update', '--force', each])),
  },
)

/** Opens a blocked firewall port by running the commands that the latest network test suggested. */
export const openPort = describeAction(
  z.object({
    kind: z.literal('node.openPort'),
    node: reference,
    port: z.string().regex(/^(\d{1,5}\/(tcp|udp)|esp)$/, 'Enter a port, such as 4789/udp, or esp.'),
    /** Keeps the port open after a reboot. */
    lasting: z.boolean().default(false),
  }),
  {
    verb: () => 'Open a port on',
    labels: ({ node, port, lasting }) =>
      onNode(
        node,
        `Opening ${port} on ${node}`,
        `open ${port} to the other nodes${lasting ? ' permanently' : ''}`,
      ),
    // No commands are listed here, because they depend on which firewall the node uses.
    commands: () => [],
  },
)

/** Runs a container on each node in a temporary overlay network, and checks that each can reach all others. */
export const testOverlay = describeAction(
  z.object({ kind: z.literal('cluster.testOverlay'), image: reference.default(defaultVerifyImage) }),
  {
    repeats: true,
    verb: () => 'Test the overlay network of',
    labels: () => labelsFor('cluster')('cluster', 'Testing the overlay network', 'test the overlay network'),
    commands: ({ image }) => [
      'docker network create --driver overlay swarmdeck-network-test',
      shellLine([
        ...'docker service create --name swarmdeck-network-test --mode global --network swarmdeck-network-test'.split(
          ' ',
        ),
        image,
        'httpd',
        '-f',
      ]),
      `docker service create --name swarmdeck-network-test-mesh --publish FREE_PORT:80 --network swarmdeck-network-test ${shellLine([image])} httpd -f`,
      'docker service rm swarmdeck-network-test swarmdeck-network-test-mesh',
      'docker network rm swarmdeck-network-test',
    ],
  },
)

/** Installs operating system updates on one node at a time. */
export const updateNodes = describeAction(
  z.object({
    kind: z.literal('node.update'),
    acceptDataLoss,
    /** Default: all nodes. */
    nodes: z.array(reference).min(1).max(1000).optional(),
    /** Also installs a new major version of Docker. */
    dockerMajor: z.boolean().optional(),
    /** Required to update a manager in a swarm with one or two managers. */
    acceptQuorumLoss: z.boolean().optional(),
    /** Drains a node even if its tasks do not fit on other nodes. */
    acceptDowntime: z.boolean().optional(),
  }),
  {
    role: 'admin',
    repeats: true,
    offers: [
      {
        on: 'cluster',
        label: 'Update nodes',
        keywords: 'upgrade patch reboot apt dnf',
        toAction: () => ({ kind: 'node.update' }),
      },
    ],
    verb: () => 'Update',
    labels: () => labelsFor('cluster')('nodes', 'Updating nodes', 'install updates on one node at a time'),
    // No commands are listed here, because they depend on each node's package manager.
    commands: () => [],
  },
)

export const nodeDescriptions = [
  setAvailability,
  labelNode,
  changeRole,
  drainNode,
  removeNode,
  updateNodes,
  rebalance,
  openPort,
  testOverlay,
] as const
