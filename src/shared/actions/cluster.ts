// What changes the swarm as such, and the connected engine's part in it. Tokens and keys are masked, always.
import { z } from 'zod'
import { availability } from '../model/node.ts'
import { seenSwarmSettings, swarmSettings, type SwarmSettings } from '../model/swarm.ts'
import { csvFlag, shellLine } from '../text/shellQuote.ts'
import { formatDuration } from '../text/units.ts'
import { type ActionWords, describeAction, on, reference } from './describe.ts'

/** An address, or interface, with or without a port: what --advertise-addr and its like take. */
const swarmAddress = z
  .string()
  .trim()
  .min(1, 'Enter an address.')
  .max(255)
  .regex(/^[A-Za-z0-9._:[\]-]+$/, 'An address holds no spaces or slashes, as in 10.0.0.11 or 10.0.0.11:2377.')
/** Engines in FIPS mode give tokens of version 2. */
const joinTokenText = z
  .string()
  .trim()
  .regex(
    /^(SWMTKN-(?:1|2-[01])-[a-z0-9]+-[a-z0-9]+|SWMTKN-1-.*…)$/,
    'A join token reads SWMTKN-1-… with two parts after it.',
  )
const unlockKeyText = z
  .string()
  .trim()
  .regex(/^(SWMKEY-1-[A-Za-z0-9+/]+=*|SWMKEY-1-.*…)$/, 'An unlock key reads SWMKEY-1-… .')

const defaultListen = '0.0.0.0:2377'
/** Stands for the token; what it hides is shown only where it is asked for. */
export const maskedToken = 'SWMTKN-1-…'

/** Its id and name are known once the engine has answered. */
const inSwarm = (title: string, clause: string): ActionWords => on('cluster')('swarm', title, clause)
const withoutKey = <Wish extends { readonly key?: string | undefined }>(wish: Wish): Wish =>
  wish.key === undefined ? wish : { ...wish, key: 'SWMKEY-1-…' }

/** As they are on most machines; what is really run fits the machine. */
const rootDir = '/var/lib/docker'
const stopEngine = 'sudo systemctl stop docker.socket docker.service'
const startEngineLine = 'sudo systemctl start docker.socket docker.service'
const restartEngineLine = 'sudo systemctl restart docker.service'

interface Addresses {
  readonly advertiseAddr?: string | undefined
  readonly listenAddr: string
  readonly dataPathAddr?: string | undefined
  readonly availability: string
}

const addressFlags = (wish: Addresses): readonly string[] => [
  ...(wish.advertiseAddr === undefined ? [] : ['--advertise-addr', wish.advertiseAddr]),
  ...(wish.listenAddr === defaultListen ? [] : ['--listen-addr', wish.listenAddr]),
  ...(wish.dataPathAddr === undefined ? [] : ['--data-path-addr', wish.dataPathAddr]),
  ...(wish.availability === 'active' ? [] : ['--availability', wish.availability]),
]

/** POST /swarm/init on the connected engine. */
export const initSwarm = describeAction(
  z.object({
    kind: z.literal('swarm.init'),
    advertiseAddr: swarmAddress,
    listenAddr: swarmAddress.default(defaultListen),
    dataPathAddr: swarmAddress.optional(),
    dataPathPort: z
      .number('Enter a port number.')
      .int()
      .refine(
        (port) => port === 0 || (port >= 1024 && port <= 49151),
        'A data path port is between 1024 and 49151.',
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
    words: ({ advertiseAddr }) =>
      inSwarm('Making a swarm', `make a swarm that is reached at ${advertiseAddr}`),
    commands: (wish) => [
      shellLine([
        'docker',
        'swarm',
        'init',
        ...addressFlags(wish),
        ...(wish.dataPathPort ? ['--data-path-port', String(wish.dataPathPort)] : []),
        ...(wish.defaultAddrPool ?? []).flatMap((pool) => ['--default-addr-pool', pool]),
        ...(wish.subnetSize === undefined
          ? []
          : ['--default-addr-pool-mask-length', String(wish.subnetSize)]),
        ...(wish.autolock ? ['--autolock'] : []),
      ]),
    ],
  },
)

/**
 * POST /swarm/init with ForceNewCluster: a manager without quorum becomes the only manager, with all it knows. Under
 * autolock that needs the unlock key: without one, the kept key.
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
    words: () => inSwarm('Forcing a new cluster', 'force a new cluster'),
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
 * The same on a manager whose certificate has expired. Docker takes it only from an engine that knows of no swarm; all that the
 * manager knew stays in the folder.
 */
export const forceExpiredCommands = (advertiseAddr: string | undefined): string[] => [
  stopEngine,
  `sudo mv ${rootDir}/swarm/docker-state.json ${rootDir}/docker-state.before-force.json`,
  startEngineLine,
  forceNewCommand(advertiseAddr),
]

/** POST /swarm/join on the connected engine. The token never leaves main unmasked. */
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
    words: ({ remoteAddrs }) => {
      const at = remoteAddrs.join(', ')
      return inSwarm(`Joining the swarm at ${at}`, `join the swarm at ${at}`)
    },
    commands: (wish) => [joinCommand(maskedToken, wish.remoteAddrs[0] ?? '', addressFlags(wish))],
    withoutSecrets: (wish) => ({ ...wish, joinToken: maskedToken }),
  },
)

/** `docker swarm join --token … HOST:PORT`, word for word as `docker swarm join-token` prints it. */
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
/** The set-up that holds how to log in there, and what was chosen; its machines are named for words and commands. */
const ofSetup = { setup: z.string().min(1).max(64), machines: z.array(setupMachine).max(200).default([]) }
const machineNames = (machines: readonly z.infer<typeof setupMachine>[]): string =>
  machines.length > 3 ? `${machines.length} machines` : machines.map(({ name }) => name).join(', ')

/** Prepares machines, makes the swarm on the first of them where there is none, and has the others join it. */
export const addMachines = describeAction(
  z.object({
    kind: z.literal('swarm.addMachines'),
    ...ofSetup,
    /** Ids of machines that are given up, as those that died: the swarm forgets them. */
    without: z.array(z.string()).max(200).default([]),
  }),
  {
    role: 'admin',
    verb: () => 'Add machines to',
    words: ({ machines }) =>
      inSwarm(`Setting up ${machineNames(machines)}`, `take ${machineNames(machines)} into the swarm`),
    commands: ({ machines }) =>
      machines.flatMap(({ name, address }) => [
        `# on ${name}`,
        joinCommand(maskedToken, 'MANAGER:2377', ['--advertise-addr', address]),
      ]),
  },
)

/** Takes the machines of a set-up out of the swarm again; a swarm that it made ends with that. */
export const removeMachines = describeAction(
  z.object({ kind: z.literal('swarm.removeMachines'), ...ofSetup }),
  {
    role: 'admin',
    verb: () => 'Remove machines from',
    words: ({ machines }) =>
      inSwarm(`Removing ${machineNames(machines)}`, `take ${machineNames(machines)} out of the swarm again`),
    commands: ({ machines }) =>
      machines.toReversed().flatMap(({ name }) => [`# on ${name}`, 'docker swarm leave --force']),
  },
)

/** POST /swarm/leave on the connected engine. A manager needs `force`. */
export const leaveSwarm = describeAction(
  z.object({
    kind: z.literal('swarm.leave'),
    force: z.boolean().default(false),
    /** The name of the connection, as the user typed it: asked of every screen where the swarm may end or loses its quorum with this. */
    typedName: z.string().max(256).optional(),
  }),
  {
    role: 'admin',
    offers: [{ on: 'cluster', label: 'Leave the swarm', wish: () => ({ kind: 'swarm.leave', force: true }) }],
    verb: () => 'Leave',
    words: ({ force }) =>
      inSwarm('Leaving the swarm', force ? 'leave the swarm by force' : 'leave the swarm'),
    commands: ({ force }) => [shellLine(['docker', 'swarm', 'leave', ...(force ? ['--force'] : [])])],
  },
)

/** POST /swarm/unlock. Without a key, the one that is kept. */
export const unlockSwarm = describeAction(
  z.object({ kind: z.literal('swarm.unlock'), key: unlockKeyText.optional() }),
  {
    verb: () => 'Unlock',
    words: ({ key }) =>
      inSwarm('Unlocking the swarm', key === undefined ? 'unlock with the kept key' : 'unlock with a key'),
    // It asks for the key.
    commands: () => ['docker swarm unlock'],
    withoutSecrets: withoutKey,
  },
)

export const changeSettings = describeAction(
  z.object({
    kind: z.literal('swarm.settings'),
    settings: swarmSettings,
    from: seenSwarmSettings.optional(),
  }),
  {
    role: 'admin',
    verb: () => 'Change settings of',
    words: () => inSwarm('Changing the settings of the swarm', 'change the settings'),
    commands: ({ from, settings }) => {
      const flags = settingsFlags(from, settings)
      return flags.length === 0 ? [] : [shellLine(['docker', 'swarm', 'update', ...flags])]
    },
  },
)

/** Only what differs; all where it is not known what there was. The CLI cannot take external CAs away again. */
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

/** `cacert` names a file in the CLI. */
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
    verb: () => 'Change autolock of',
    words: (wish) => {
      const onOrOff = wish.on ? 'on' : 'off'
      return inSwarm(`Turning autolock ${onOrOff}`, `turn autolock ${onOrOff}`)
    },
    commands: (wish) => [`docker swarm update --autolock=${wish.on}`],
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
        also: 'join renew',
        wish: () => ({ kind: 'swarm.rotateToken', role: 'worker' }),
      },
      {
        on: 'cluster',
        label: 'Rotate the manager token',
        also: 'join renew',
        wish: () => ({ kind: 'swarm.rotateToken', role: 'manager' }),
      },
    ],
    verb: () => 'Rotate a join token of',
    words: ({ role }) => inSwarm(`Rotating the join token of ${role}s`, `rotate the join token of ${role}s`),
    commands: ({ role }) => [`docker swarm join-token --rotate ${role}`],
  },
)

export const rotateUnlockKey = describeAction(z.object({ kind: z.literal('swarm.rotateUnlockKey') }), {
  role: 'admin',
  offers: [
    {
      on: 'cluster',
      label: 'Rotate the unlock key',
      also: 'autolock renew',
      wish: () => ({ kind: 'swarm.rotateUnlockKey' }),
    },
  ],
  verb: () => 'Rotate the unlock key of',
  words: () => inSwarm('Rotating the unlock key', 'rotate the unlock key'),
  commands: () => ['docker swarm unlock-key --rotate'],
})

export const rotateCa = describeAction(z.object({ kind: z.literal('swarm.rotateCa') }), {
  role: 'admin',
  repeats: true,
  offers: [
    {
      on: 'cluster',
      label: 'Rotate the CA',
      also: 'certificate renew',
      wish: () => ({ kind: 'swarm.rotateCa' }),
    },
  ],
  verb: () => 'Rotate the CA of',
  words: () => inSwarm('Rotating the swarm’s CA', 'rotate the CA and every node’s certificate'),
  commands: () => ['docker swarm ca --rotate'],
})

/** Copies the Raft state of a manager: stops its engine, archives, starts it, downloads. */
export const backUpSwarm = describeAction(
  z.object({
    kind: z.literal('swarm.backup'),
    node: reference,
    /** Needed where it is the only manager: the swarm has no manager for these seconds. */
    consent: z.boolean().default(false),
  }),
  {
    verb: () => 'Back up',
    words: ({ node, consent }) => {
      const alone = consent ? ', with the swarm without a majority for that time' : ''
      return on('node')(node, `Backing up ${node}`, `copy its Raft state${alone}`)
    },
    commands: ({ node }) => [
      `# on ${node}`,
      stopEngine,
      shellLine(['sudo', 'tar', '-C', rootDir, '-czf', `swarm-${node}.tar.gz`, 'swarm']),
      startEngineLine,
    ],
  },
)

/**
 * Starts the engine of a manager's machine over its link, where no swarm may answer: by its id, and its name for words.
 * `restart`: it runs, but takes no part in the swarm.
 */
export const startEngine = describeAction(
  z.object({
    kind: z.literal('swarm.startEngine'),
    node: reference,
    name: z.string().min(1).max(255),
    restart: z.boolean().optional(),
  }),
  {
    verb: () => 'Start the engine of',
    words: ({ node, name, restart }) => ({
      title: `${restart === true ? 'Restarting' : 'Starting'} the engine of ${name}`,
      clause: `${restart === true ? 'restart' : 'start'} its engine`,
      target: { kind: 'node', id: node, name },
    }),
    commands: ({ name, restart }) => [`# on ${name}`, restart === true ? restartEngineLine : startEngineLine],
  },
)

/**
 * Gets a manager's present address into the Raft state, where a restore on another machine has left the old one: another
 * node demotes and promotes it.
 */
export const renewAddress = describeAction(
  z.object({ kind: z.literal('swarm.renewAddress'), node: reference }),
  {
    role: 'admin',
    verb: () => 'Renew the address of',
    words: ({ node }) =>
      inSwarm(`Renewing the address of ${node}`, `renew the address of ${node} among the managers`),
    commands: ({ node }) => [
      '# on another manager',
      shellLine(['docker', 'node', 'demote', node]),
      shellLine(['docker', 'node', 'promote', node]),
    ],
  },
)

/** Puts a backup on the connected machine, over what is there (kept aside), and makes it the only manager. */
export const restoreSwarm = describeAction(
  z.object({
    kind: z.literal('swarm.restore'),
    backup: z.string().min(1),
    advertiseAddr: swarmAddress.optional(),
    /** The unlock key of that time, where the swarm had autolock; without it the kept one. */
    key: unlockKeyText.optional(),
  }),
  {
    role: 'admin',
    verb: () => 'Restore',
    words: ({ backup }) =>
      inSwarm('Restoring a backup', `restore the backup ${backup} and force a new cluster`),
    commands: ({ backup, advertiseAddr }) => [
      stopEngine,
      `sudo mv ${rootDir}/swarm ${rootDir}/swarm.before-restore`,
      shellLine(['sudo', 'tar', '-C', rootDir, '-xzf', `${backup}.tar.gz`]),
      // Else the engine goes back into the old swarm first, and learns there what came after the backup.
      `sudo rm ${rootDir}/swarm/docker-state.json`,
      startEngineLine,
      forceNewCommand(advertiseAddr),
    ],
    withoutSecrets: withoutKey,
  },
)
