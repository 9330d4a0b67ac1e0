// Actions that create, join, leave and manage a swarm. Join tokens and unlock keys are always masked.
import { z } from 'zod'
import { availability } from '../model/swarm/node.ts'
import { liveSwarmSettings, swarmSettings, type SwarmSettings } from '../model/swarm/swarm.ts'
import { csvFlag, shellLine } from '../text/shellQuote.ts'
import { formatDuration } from '../text/units.ts'
import { type ActionLabels, describeAction, labelsFor } from './describeAction.ts'
import { reference } from '../model/reference.ts'

/** An address or interface with an optional port, as accepted by --advertise-addr and similar flags. */
const swarmAddress = z
  .string()
  .trim()
  .min(1, 'Enter an address.')
  .max(255)
  .regex(
    /^[A-Za-z0-9._:[\]-]+$/,
    'Enter an address without spaces or slashes, such as 10.0.0.11 or 10.0.0.11:2377.',
  )
/** Also accepts the version 2 tokens that Docker issues in FIPS mode, and the masked form `SWMTKN-1-…`. */
const joinTokenText = z
  .string()
  .trim()
  .regex(
    /^(SWMTKN-(?:1|2-[01])-[a-z0-9]+-[a-z0-9]+|SWMTKN-1-.*…)$/,
    'Enter the full join token. It starts with “SWMTKN-1-”.',
  )
const unlockKeyText = z
  .string()
  .trim()
  .regex(/^(SWMKEY-1-[A-Za-z0-9+/]+=*|SWMKEY-1-.*…)$/, 'An unlock key starts with “SWMKEY-1-”.')

const defaultListen = '0.0.0.0:2377'
/** Shown in place of the join token, unless the user asks to see the token. */
export const maskedToken = 'SWMTKN-1-…'

/** Uses `swarm` as the target name, because the swarm's ID and name are unknown until Docker responds. */
const describeSwarmAction = (title: string, clause: string): ActionLabels =>
  labelsFor('cluster')('swarm', title, clause)
const withoutKey = <T extends { readonly key?: string | undefined }>(request: T): T =>
  request.key === undefined ? request : { ...request, key: 'SWMKEY-1-…' }

/**
 * This path and the commands below are typical values, used only for display. The commands that actually run
 * are adapted to each node.
 */
const rootDir = '/var/lib/docker'
const stopEngineCommand = 'sudo systemctl stop docker.socket docker.service'
const startEngineCommand = 'sudo systemctl start docker.socket docker.service'
const restartEngineCommand = 'sudo systemctl restart docker.service'

interface Addresses {
  readonly advertiseAddr?: string | undefined
  readonly listenAddr: string
  readonly dataPathAddr?: string | undefined
  readonly availability: string
}

const addressFlags = (request: Addresses): readonly string[] => [
  ...(request.advertiseAddr === undefined ? [] : ['--advertise-addr', request.advertiseAddr]),
  ...(request.listenAddr === defaultListen ? [] : ['--listen-addr', request.listenAddr]),
  ...(request.dataPathAddr === undefined ? [] : ['--data-path-addr', request.dataPathAddr]),
  ...(request.availability === 'active' ? [] : ['--availability', request.availability]),
]

/** POST /swarm/init on the connected engine. */
export const initSwarm = describeAction(
  z.object({
    kind: z.literal('swarm.init'),
    advertiseAddr: swarmAddress.optional(),
    listenAddr: swarmAddress.default(defaultListen),
    dataPathAddr: swarmAddress.optional(),
    dataPathPort: z
      .number('Enter a port number.')
      .int()
      .refine(
        (port) => port === 0 || (port >= 1024 && port <= 49151),
        'Enter a data path port between 1024 and 49151.',
      )
      .optional(),
    defaultAddrPool: z.array(z.string().trim().min(1)).max(16).optional(),
    subnetSize: z.number().int().min(1).max(32).optional(),
    autolock: z.boolean().default(false),
    availability: availability.default('active'),
  }),
  {
    role: 'admin',
    verb: () => 'Create',
    labels: ({ advertiseAddr }) =>
      describeSwarmAction('Creating a swarm', `create a swarm${advertiseAddr ? ` at ${advertiseAddr}` : ''}`),
    commands: (action) => [
      shellLine([
        'docker',
        'swarm',
        'init',
        ...addressFlags(action),
        ...(action.dataPathPort ? ['--data-path-port', String(action.dataPathPort)] : []),
        ...(action.defaultAddrPool ?? []).flatMap((pool) => ['--default-addr-pool', pool]),
        ...(action.subnetSize === undefined
          ? []
          : ['--default-addr-pool-mask-length', String(action.subnetSize)]),
        ...(action.autolock ? ['--autolock'] : []),
      ]),
    ],
  },
)

/**
 * Recovers from a lost quorum (POST /swarm/init with ForceNewCluster). The connected manager becomes the only
 * manager and keeps its state. If autolock is on, the unlock key is needed; `key` defaults to the stored key.
 */
export const forceNewCluster = describeAction(
  z.object({
    kind: z.literal('swarm.forceNew'),
    advertiseAddr: swarmAddress.optional(),
    key: unlockKeyText.optional(),
  }),
  {
    role: 'admin',
    verb: () => 'Recover',
    labels: () => describeSwarmAction('Forcing a new cluster', 'force a new cluster'),
    commands: ({ advertiseAddr }) => [forceNewCommand(advertiseAddr)],
    withoutSecrets: withoutKey,
  },
)

export const forceNewCommand = (advertiseAddr: string | undefined): string =>
  shellLine([
    'docker',
    'swarm',
    'init',
    '--force-new-cluster',
    ...(advertiseAddr === undefined ? [] : ['--advertise-addr', advertiseAddr]),
  ])

/**
 * Forces a new cluster on a manager with an expired certificate. Docker allows this only if the engine is not
 * in a swarm. Moving `docker-state.json` aside takes the engine out of the swarm but keeps its Raft state.
 */
export const forceExpiredCommands = (advertiseAddr: string | undefined): string[] => [
  stopEngineCommand,
  `sudo mv ${rootDir}/swarm/docker-state.json ${rootDir}/docker-state.before-force.json`,
  startEngineCommand,
  forceNewCommand(advertiseAddr),
]

/** POST /swarm/join on the connected engine. The main process masks the join token wherever it is shown. */
export const joinSwarm = describeAction(
  z.object({
    kind: z.literal('swarm.join'),
    remoteAddrs: z.array(swarmAddress).min(1, 'Enter the address of a manager.').max(16),
    joinToken: joinTokenText,
    advertiseAddr: swarmAddress.optional(),
    listenAddr: swarmAddress.default(defaultListen),
    dataPathAddr: swarmAddress.optional(),
    availability: availability.default('active'),
  }),
  {
    role: 'admin',
    verb: () => 'Join',
    labels: ({ remoteAddrs }) => {
      const addresses = remoteAddrs.join(', ')
      return describeSwarmAction(`Joining the swarm at ${addresses}`, `join the swarm at ${addresses}`)
    },
    commands: (action) => [joinCommand(maskedToken, action.remoteAddrs[0] ?? '', addressFlags(action))],
    withoutSecrets: (action) => ({ ...action, joinToken: maskedToken }),
  },
)

/** `docker swarm join --token … HOST:PORT`, exactly as `docker swarm join-token` prints it. */
export const joinCommand = (token: string, address: string, flags: readonly string[] = []): string =>
  [
    'docker swarm join --token',
    token,
    ...(flags.length === 0 ? [] : [shellLine(flags)]),
    shellLine([address]),
  ].join(' ')

const setupMachine = z.object({
  name: z.string().min(1).max(255),
  address: z.string().max(255),
  role: z.enum(['manager', 'worker']),
})
/**
 * `setup` is the ID of a saved swarm setup, which holds the credentials and options. `machines` is used only
 * for display.
 */
const setupFields = { setup: z.string().min(1).max(64), machines: z.array(setupMachine).max(200).default([]) }
const machineNames = (machines: readonly z.infer<typeof setupMachine>[]): string =>
  machines.length > 3
    ? `${machines.length} servers`
    : machines.map(({ name }) => name).join(', ') || 'servers'

/** Prepares the servers and joins them to the swarm. If there is no swarm yet, creates it on the first server. */
export const addMachines = describeAction(
  z.object({
    kind: z.literal('swarm.addMachines'),
    ...setupFields,
    /** IDs of servers to abandon, for example because they failed. They are removed from the swarm. */
    without: z.array(z.string()).max(200).default([]),
  }),
  {
    role: 'admin',
    verb: () => 'Add servers to',
    labels: ({ machines }) =>
      describeSwarmAction(
        `Setting up ${machineNames(machines)}`,
        `add ${machineNames(machines)} to the swarm`,
      ),
    commands: ({ machines }) =>
      machines.flatMap(({ name, address }) => [
        `# on ${name}`,
        joinCommand(maskedToken, 'MANAGER:2377', ['--advertise-addr', address]),
      ]),
  },
)

/** Removes the servers that a swarm setup added. If that setup created the swarm, the swarm is dissolved. */
export const removeMachines = describeAction(
  z.object({ kind: z.literal('swarm.removeMachines'), ...setupFields }),
  {
    role: 'admin',
    verb: () => 'Remove servers from',
    labels: ({ machines }) =>
      describeSwarmAction(
        `Removing ${machineNames(machines)}`,
        `remove ${machineNames(machines)} from the swarm`,
      ),
    commands: ({ machines }) =>
      machines.toReversed().flatMap(({ name }) => [`# on ${name}`, 'docker swarm leave --force']),
  },
)

/** POST /swarm/leave on the connected engine. A manager needs `force`. */
export const leaveSwarm = describeAction(
  z.object({
    kind: z.literal('swarm.leave'),
    force: z.boolean().default(false),
    /** The connection name, typed as confirmation. Required if leaving could dissolve the swarm or break quorum. */
    typedName: z.string().max(256).optional(),
  }),
  {
    role: 'admin',
    offers: [
      { on: 'cluster', label: 'Leave the swarm', toAction: () => ({ kind: 'swarm.leave', force: true }) },
    ],
    verb: () => 'Leave',
    labels: ({ force }) =>
      describeSwarmAction('Leaving the swarm', force ? 'leave the swarm by force' : 'leave the swarm'),
    commands: ({ force }) => [shellLine(['docker', 'swarm', 'leave', ...(force ? ['--force'] : [])])],
  },
)

/**
 * POST /swarm/unlock. If `key` is omitted, the stored unlock key is used. With `allManagers`, the other managers
 * are unlocked over their node connections, and the action fails unless each of them is up.
 */
export const unlockSwarm = describeAction(
  z.object({
    kind: z.literal('swarm.unlock'),
    key: unlockKeyText.optional(),
    allManagers: z.boolean().optional(),
  }),
  {
    verb: () => 'Unlock',
    labels: ({ key }) =>
      describeSwarmAction(
        'Unlocking the swarm',
        key === undefined ? 'unlock with the stored key' : 'unlock with a key',
      ),
    // The command prompts for the key.
    commands: ({ allManagers }) => [
      ...(allManagers === true ? ['# on each locked manager'] : []),
      'docker swarm unlock',
    ],
    withoutSecrets: withoutKey,
  },
)

export const changeSettings = describeAction(
  z.object({
    kind: z.literal('swarm.settings'),
    settings: swarmSettings,
    from: liveSwarmSettings.optional(),
  }),
  {
    role: 'admin',
    verb: () => 'Change settings of',
    labels: () => describeSwarmAction('Changing the swarm settings', 'change the settings'),
    commands: ({ from, settings }) => {
      const flags = settingsFlags(from, settings)
      return flags.length === 0 ? [] : [shellLine(['docker', 'swarm', 'update', ...flags])]
    },
  },
)

/**
 * Returns the CLI flags for the changed settings. If `from` is undefined, all settings are included. The CLI
 * has no flag for removing an external CA.
 */
function settingsFlags(from: SwarmSettings | undefined, to: SwarmSettings): string[] {
  const changed = (key: keyof SwarmSettings): boolean =>
    from === undefined || JSON.stringify(from[key]) !== JSON.stringify(to[key])
  const seconds = (value: number): string => formatDuration(Math.round(value * 1e9))
  return [
    ...(changed('taskHistory') ? ['--task-history-limit', String(to.taskHistory)] : []),
    ...(changed('heartbeatSeconds') ? ['--dispatcher-heartbeat', seconds(to.heartbeatSeconds)] : []),
    ...(changed('snapshotInterval') ? ['--snapshot-interval', String(to.snapshotInterval)] : []),
    ...(changed('keepOldSnapshots') ? ['--max-snapshots', String(to.keepOldSnapshots)] : []),
    ...(changed('certificateSeconds') ? ['--cert-expiry', seconds(to.certificateSeconds)] : []),
    ...(changed('externalCas') ? to.externalCas.flatMap((ca) => ['--external-ca', externalCaFlag(ca)]) : []),
  ]
}

/**
 * The CLI expects a file path in `cacert`, but only the certificate's text is available. The command
 * therefore shows a placeholder file name.
 */
const externalCaFlag = ({ protocol, url, caCert }: SwarmSettings['externalCas'][number]): string =>
  csvFlag([
    ['protocol', protocol],
    ['url', url],
    ...(caCert === '' ? [] : [['cacert', 'external-ca.pem'] as const]),
  ])

export const setAutolock = describeAction(
  z.object({ kind: z.literal('swarm.autolock'), on: z.boolean(), keepKey: z.boolean().default(false) }),
  {
    role: 'admin',
    verb: () => 'Change the autolock setting of',
    labels: (action) => {
      const onOrOff = action.on ? 'on' : 'off'
      return describeSwarmAction(`Turning autolock ${onOrOff}`, `turn autolock ${onOrOff}`)
    },
    commands: (action) => [`docker swarm update --autolock=${action.on}`],
  },
)

/** Applies to every installation. Turning it off deletes the stack revisions that the swarm stores. */
export const shareHistory = describeAction(
  z.object({ kind: z.literal('swarm.shareHistory'), on: z.boolean() }),
  {
    role: 'admin',
    verb: () => 'Change the stack history setting of',
    labels: ({ on }) => {
      const change = `shared stack history ${on ? 'on' : 'off'}`
      return describeSwarmAction(`Turning ${change}`, `turn ${change}`)
    },
    commands: () => [],
  },
)

export const rotateToken = describeAction(
  z.object({ kind: z.literal('swarm.rotateToken'), role: z.enum(['worker', 'manager']) }),
  {
    role: 'admin',
    repeats: true,
    offers: [
      {
        on: 'cluster',
        label: 'Rotate the worker token',
        keywords: 'join renew',
        toAction: () => ({ kind: 'swarm.rotateToken', role: 'worker' }),
      },
      {
        on: 'cluster',
        label: 'Rotate the manager token',
        keywords: 'join renew',
        toAction: () => ({ kind: 'swarm.rotateToken', role: 'manager' }),
      },
    ],
    verb: () => 'Rotate a join token of',
    labels: ({ role }) =>
      describeSwarmAction(`Rotating the ${role} join token`, `rotate the ${role} join token`),
    commands: ({ role }) => [`docker swarm join-token --rotate ${role}`],
  },
)

export const rotateUnlockKey = describeAction(z.object({ kind: z.literal('swarm.rotateUnlockKey') }), {
  role: 'admin',
  offers: [
    {
      on: 'cluster',
      label: 'Rotate the unlock key',
      keywords: 'autolock renew',
      toAction: () => ({ kind: 'swarm.rotateUnlockKey' }),
    },
  ],
  verb: () => 'Rotate the unlock key of',
  labels: () => describeSwarmAction('Rotating the unlock key', 'rotate the unlock key'),
  commands: () => ['docker swarm unlock-key --rotate'],
})

export const rotateCa = describeAction(z.object({ kind: z.literal('swarm.rotateCa') }), {
  role: 'admin',
  repeats: true,
  offers: [
    {
      on: 'cluster',
      label: 'Rotate the CA',
      keywords: 'certificate renew',
      toAction: () => ({ kind: 'swarm.rotateCa' }),
    },
  ],
  verb: () => 'Rotate the CA of',
  labels: () => describeSwarmAction('Rotating the swarm’s CA', 'rotate the CA and every node’s certificate'),
  commands: () => ['docker swarm ca --rotate'],
})

/** Stops Docker on a manager, archives its Raft state, starts Docker again and downloads the archive. */
export const backUpSwarm = describeAction(
  z.object({
    kind: z.literal('swarm.backup'),
    node: reference,
    /** Confirms that the swarm may have no manager for a few seconds. Required when backing up the only manager. */
    consent: z.boolean().default(false),
  }),
  {
    verb: () => 'Back up',
    labels: ({ node, consent }) => {
      const quorumNote = consent ? ', temporarily leaving the swarm without quorum' : ''
      return labelsFor('node')(node, `Backing up ${node}`, `back up its Raft state${quorumNote}`)
    },
    commands: ({ node }) => [
      `# on ${node}`,
      stopEngineCommand,
      shellLine(['sudo', 'tar', '-C', rootDir, '-czf', `swarm-${node}.tar.gz`, 'swarm']),
      startEngineCommand,
    ],
  },
)

/**
 * Starts Docker on a manager over a direct connection, which works even if the swarm is down. `node` is the
 * node ID, and `name` is used only for display. Set `restart` if Docker is running but is not participating
 * in the swarm.
 */
export const startEngine = describeAction(
  z.object({
    kind: z.literal('swarm.startEngine'),
    node: reference,
    name: z.string().min(1).max(255),
    restart: z.boolean().optional(),
  }),
  {
    verb: () => 'Start Docker on',
    labels: ({ node, name, restart }) => ({
      title: `${restart === true ? 'Restarting' : 'Starting'} Docker on ${name}`,
      clause: `${restart === true ? 'restart' : 'start'} Docker`,
      target: { kind: 'node', id: node, name },
    }),
    commands: ({ name, restart }) => [
      `# on ${name}`,
      restart === true ? restartEngineCommand : startEngineCommand,
    ],
  },
)

/**
 * After a backup is restored on a different server, the Raft state still has the manager's old address. This
 * action updates the address by having another node demote and then promote that manager.
 */
export const renewAddress = describeAction(
  z.object({ kind: z.literal('swarm.renewAddress'), node: reference }),
  {
    role: 'admin',
    verb: () => 'Update the address of',
    labels: ({ node }) =>
      describeSwarmAction(
        `Updating the address of ${node}`,
        `update the address that the other managers use for ${node}`,
      ),
    commands: ({ node }) => [
      '# on another manager',
      shellLine(['docker', 'node', 'demote', node]),
      shellLine(['docker', 'node', 'promote', node]),
    ],
  },
)

/** Restores a backup on the connected node and makes it the only manager. The existing state is moved aside. */
export const restoreSwarm = describeAction(
  z.object({
    kind: z.literal('swarm.restore'),
    backup: z.string().min(1),
    advertiseAddr: swarmAddress.optional(),
    /** The unlock key at the time of the backup, if autolock was on. Defaults to the stored key. */
    key: unlockKeyText.optional(),
  }),
  {
    role: 'admin',
    verb: () => 'Restore',
    labels: ({ backup }) =>
      describeSwarmAction('Restoring a backup', `restore the backup ${backup} and force a new cluster`),
    commands: ({ backup, advertiseAddr }) => [
      stopEngineCommand,
      `sudo mv ${rootDir}/swarm ${rootDir}/swarm.before-restore`,
      shellLine(['sudo', 'tar', '-C', rootDir, '-xzf', `${backup}.tar.gz`]),
      // Delete `docker-state.json`. Otherwise Docker would rejoin the old swarm and pick up changes made
      // after the backup.
      `sudo rm ${rootDir}/swarm/docker-state.json`,
      startEngineCommand,
      forceNewCommand(advertiseAddr),
    ],
    withoutSecrets: withoutKey,
  },
)

export const clusterDescriptions = [
  initSwarm,
  forceNewCluster,
  joinSwarm,
  addMachines,
  removeMachines,
  leaveSwarm,
  unlockSwarm,
  changeSettings,
  setAutolock,
  shareHistory,
  rotateToken,
  rotateUnlockKey,
  rotateCa,
  backUpSwarm,
  startEngine,
  renewAddress,
  restoreSwarm,
] as const
