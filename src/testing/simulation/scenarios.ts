// The faults, and the timelines that combine them. A scenario's name is its seed.
import { hash32, seededRandom, type Random } from '../../demo/random.ts'
import { DAY_MS, HOUR_MS } from '#shared/util/unitSizes.ts'

export const minutes = (count: number): number => Math.round(count * 60) * 1000

/** The daily rules are close together, so that one short fault can affect all of them. */
export const BACKUP_AT = Date.UTC(2027, 0, 1, 3)
export const SCALE_RULES = [
  { at: BACKUP_AT + minutes(2), replicas: 0 },
  { at: BACKUP_AT + minutes(4), replicas: 2 },
] as const
export const START_AT = BACKUP_AT - minutes(3)
const BEFORE_BACKUP = BACKUP_AT - 10_000
const DURING_BACKUP = BACKUP_AT + 20_000

export const CLUSTER_OUTAGES = ['unreachable', 'locked', 'noQuorum', 'dockerErrors'] as const
/** With `nodeUnreachable`, the worker is healthy, but Swarmdeck cannot connect to it. */
export const OUTAGES = [
  ...CLUSTER_OUTAGES,
  'nodeDown',
  'nodeUnreachable',
  'serviceDown',
  'flapping',
  'destinationDown',
  'diskFull',
] as const
/** After the last two, the old connections are silently dead instead of reset. */
export const SLEEPS = ['sleep', 'sleepFrozenTimers', 'sleepDeadConnection', 'sleepLateNetwork'] as const
const ABSENCES = [...SLEEPS, 'quit'] as const
const BRIEF_FAULTS = ['restart', 'networkGap', 'deploy'] as const
const KINDS = [...OUTAGES, 'channelDown', ...ABSENCES, ...BRIEF_FAULTS] as const

export type FaultKind = (typeof KINDS)[number]

export interface Fault {
  readonly kind: FaultKind
  readonly from: number
  readonly to: number
}

export interface Scenario {
  readonly name: string
  readonly seed: number
  /** What the backup does with the service that uses the volume. */
  readonly meanwhile: 'pause' | 'stop'
  readonly faults: readonly Fault[]
}

export const isOneOf = (kinds: readonly FaultKind[], kind: FaultKind): boolean => kinds.includes(kind)

const FLAP_CYCLE_MS = minutes(8)

function createFault(kind: FaultKind, from: number, durationMs = getUsualDuration(kind)): Fault {
  return { kind, from, to: from + durationMs }
}

function getUsualDuration(kind: FaultKind): number {
  if (isOneOf(BRIEF_FAULTS, kind)) return 20_000
  if (kind === 'flapping') return 1.5 * FLAP_CYCLE_MS
  return isOneOf(ABSENCES, kind) ? 2 * HOUR_MS : minutes(7)
}

/** Adds the faults that a fault implies. */
function expand(fault: Fault, random: Random): Fault[] {
  const { kind, from, to } = fault
  if (kind === 'sleepLateNetwork')
    return [fault, createFault('networkGap', to, random.between(30, 90) * 1000)]
  if (kind !== 'flapping') return [fault]
  const outages = Array.from({ length: Math.ceil((to - from) / FLAP_CYCLE_MS) }, (_, cycle) =>
    createFault('serviceDown', from + cycle * FLAP_CYCLE_MS, FLAP_CYCLE_MS / 2),
  )
  return [fault, ...outages]
}

function createScenario(
  name: string,
  plan: (random: Random) => Fault[],
  meanwhile?: Scenario['meanwhile'],
): Scenario {
  const seed = hash32(name, 0)
  const random = seededRandom(seed)
  const faults = plan(random).flatMap((fault) => expand(fault, random))
  return { name, seed, faults, meanwhile: meanwhile ?? (random.next() < 0.5 ? 'pause' : 'stop') }
}

/** Overlaps the faults if possible, and leaves Swarmdeck enough time to report each of them. */
function planPair(firstKind: FaultKind, secondKind: FaultKind, random: Random): Fault[] {
  const first = createFault(firstKind, random.next() < 0.5 ? BEFORE_BACKUP : DURING_BACKUP)
  const isLasting = (kind: FaultKind): boolean => !isOneOf([...ABSENCES, ...BRIEF_FAULTS], kind)
  if (!isLasting(firstKind))
    return [
      first,
      createFault(secondKind, first.to + (isLasting(secondKind) ? -10 : random.between(5, 100)) * 1000),
    ]
  const from = first.from + minutes(5.5)
  const second = createFault(secondKind, from)
  if (!isLasting(secondKind)) return [{ ...first, to: second.to + minutes(6) }, second]
  return [
    { ...first, to: from + minutes(3) },
    { ...second, to: second.to + minutes(2) },
  ]
}

function planRandom(random: Random): Fault[] {
  const faults: Fault[] = []
  let at = BEFORE_BACKUP + random.between(0, 40) * 1000
  while (faults.length < 10) {
    const kind = random.pick(KINDS) ?? 'restart'
    if (isOneOf(ABSENCES, kind)) {
      // Return at about the time of the next day's rules.
      const nextBackupAt = BACKUP_AT + (Math.round((at - BACKUP_AT) / DAY_MS) + 1) * DAY_MS
      const to = nextBackupAt + minutes(random.between(-5, 15))
      for (const [index, fault] of faults.entries())
        if (fault.to > at && !isOneOf([...BRIEF_FAULTS, 'flapping'], fault.kind))
          faults[index] = { ...fault, to: fault.to + to - at }
      faults.push({ kind, from: at, to })
      at = to
    } else
      faults.push(
        createFault(kind, at, isOneOf(BRIEF_FAULTS, kind) ? undefined : minutes(random.between(1, 15))),
      )
    at += random.between(30, 600) * 1000
  }
  return faults
}

/** The laptop sleeps through the rules, and is open for a while each morning. */
function planLaptopDays(days: number, awakeMs: number, random: Random): Fault[] {
  const wakeAt = (day: number): number => BACKUP_AT + day * DAY_MS + 6 * HOUR_MS
  return Array.from({ length: days }, (_, day) => ({
    kind: random.pick(ABSENCES) ?? 'sleep',
    from: day === 0 ? BEFORE_BACKUP : wakeAt(day - 1) + awakeMs,
    to: wakeAt(day),
  }))
}

export const listScenarios = (seeds: number): Scenario[] => [
  ...KINDS.flatMap((kind) => [
    createScenario(`single/${kind}`, () => [createFault(kind, BEFORE_BACKUP)]),
    createScenario(`paused/${kind}`, () => [createFault(kind, DURING_BACKUP)], 'pause'),
    createScenario(`stopped/${kind}`, () => [createFault(kind, DURING_BACKUP)], 'stop'),
  ]),
  createScenario('story/hiddenOutage', () => [
    createFault('channelDown', BEFORE_BACKUP, minutes(20)),
    createFault('serviceDown', BEFORE_BACKUP),
  ]),
  createScenario('story/restartAfterFullDisk', () => [
    createFault('diskFull', BEFORE_BACKUP),
    createFault('restart', BEFORE_BACKUP + minutes(7) + 1000),
  ]),
  ...(['pause', 'stop'] as const).map((meanwhile) =>
    createScenario(
      `story/restartAfterRelease-${meanwhile}`,
      () => [
        createFault('unreachable', DURING_BACKUP),
        createFault('restart', DURING_BACKUP + minutes(7.75)),
      ],
      meanwhile,
    ),
  ),
  createScenario('story/badNight', () => [
    createFault('destinationDown', BEFORE_BACKUP, HOUR_MS),
    createFault('quit', BACKUP_AT + minutes(10), DAY_MS - minutes(12)),
  ]),
  createScenario('story/flappingNight', () => [createFault('flapping', BEFORE_BACKUP, 8 * HOUR_MS)]),
  createScenario('story/laptopMonth', (random) => planLaptopDays(30, minutes(17), random)),
  ...(['destinationDown', 'unreachable', 'nodeUnreachable'] as const).flatMap((kind) => [
    createScenario(`hours/${kind}`, () => [createFault(kind, DURING_BACKUP, 2 * HOUR_MS)]),
    createScenario(`days/${kind}`, (random) => [
      createFault(kind, BEFORE_BACKUP, 3 * DAY_MS),
      ...planLaptopDays(4, minutes(30), random),
    ]),
  ]),
  ...KINDS.flatMap((first) =>
    KINDS.filter((second) => second !== first).map((second) =>
      createScenario(`pair/${first}-${second}`, (random) => planPair(first, second, random)),
    ),
  ),
  ...Array.from({ length: seeds }, (_, index) => createScenario(`seed/${index + 1}`, planRandom)),
]
