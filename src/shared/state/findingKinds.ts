// Classifies every kind of health finding. CONTRIBUTING.md has the recipe for a new kind.
import { z } from 'zod'

interface FindingClass {
  /** How Overview lists the finding while its severity is `ongoing`: as a dismissible suggestion, or with this status. */
  readonly ongoing: 'suggestion' | 'busy' | 'hold' | 'idle'
  /** Completes “Fires if…” in the editor for alert rules. Null if the editor does not offer the kind. */
  readonly condition: string | null
  /** Why no default rule watches the kind. */
  readonly noAlert?: string
}

export const FINDING_KINDS = {
  quorumLost: { ongoing: 'idle', condition: 'the quorum is lost' },
  quorumTight: {
    ongoing: 'idle',
    condition: 'the quorum would be lost if one more manager failed',
    noAlert: '“Node down” reports the missing manager.',
  },
  managerUnreachable: { ongoing: 'idle', condition: 'a manager is unreachable' },
  addressGone: {
    ongoing: 'idle',
    condition: 'a node’s address has changed',
    noAlert: '“Node down” fires for the other nodes, and names this cause.',
  },
  nodeCloned: {
    ongoing: 'idle',
    condition: 'a node has a clone',
    noAlert: 'The alerts of the node’s services name this cause.',
  },
  hostnameShared: {
    ongoing: 'idle',
    condition: 'several nodes have one hostname',
    noAlert: 'Nothing is lost yet, and a service that starts without its data has its own alert.',
  },
  nodeDown: { ongoing: 'idle', condition: 'a node is down' },
  networkBroken: { ongoing: 'idle', condition: 'packets between nodes are lost' },
  meshMissing: { ongoing: 'idle', condition: 'a node lacks the routing mesh for a published port' },
  engineBug: { ongoing: 'suggestion', condition: 'a known Docker bug breaks a network' },
  serviceDown: { ongoing: 'idle', condition: 'a service has no running tasks' },
  crashLooping: { ongoing: 'idle', condition: 'a service is crash looping' },
  serviceDegraded: { ongoing: 'idle', condition: 'a service runs too few replicas' },
  mountMissing: { ongoing: 'idle', condition: 'a share or disk is not mounted' },
  dataLeft: { ongoing: 'idle', condition: 'a service runs without its data' },
  dataNotInVolume: { ongoing: 'idle', condition: 'a database’s data is not in its volume' },
  oldPassword: { ongoing: 'idle', condition: 'a service uses an old database password' },
  containerFiles: {
    ongoing: 'idle',
    condition: null,
    noAlert: 'Nothing is lost yet, and each change that would lose the files is refused.',
  },
  updatePaused: { ongoing: 'idle', condition: 'a service update stopped' },
  deployIncomplete: {
    ongoing: 'busy',
    condition: 'a deploy did not finish',
    noAlert: 'The user or the pipeline sees the deploy end, and “Deploy failed” reports a failure.',
  },
  diskFull: { ongoing: 'idle', condition: 'a disk is nearly full', noAlert: '“Disk filling” fires earlier.' },
  shareHung: { ongoing: 'idle', condition: 'a network share is not responding' },
  shareSplit: { ongoing: 'idle', condition: 'a volume points to more than one share' },
  shareFull: { ongoing: 'idle', condition: 'a network share is nearly full' },
  siteDown: { ongoing: 'idle', condition: 'a site is down' },
  siteCertificate: { ongoing: 'idle', condition: 'a site’s certificate expires soon' },
  memoryFull: { ongoing: 'idle', condition: 'a node has no memory left' },
  memoryNearLimit: { ongoing: 'idle', condition: 'a service is close to its memory limit' },
  outOfMemory: { ongoing: 'idle', condition: 'a service ran out of memory' },
  throttled: { ongoing: 'idle', condition: 'a CPU limit slows a service down' },
  clockApart: { ongoing: 'suggestion', condition: 'a node’s clock is wrong' },
  certificateEnds: { ongoing: 'idle', condition: 'a certificate expires soon' },
  nodeLeft: { ongoing: 'idle', condition: null, noAlert: 'A rule for nodeDown also fires for it.' },
  nodeLabels: {
    ongoing: 'idle',
    condition: null,
    noAlert: 'It is a suggestion. A service that needs a label has its own alert.',
  },
  nodeDraining: { ongoing: 'hold', condition: null, noAlert: 'It is intentional.' },
  nodePaused: { ongoing: 'hold', condition: null, noAlert: 'It is intentional.' },
  rolledBack: {
    ongoing: 'busy',
    condition: null,
    noAlert: 'The previous version keeps running, and “Deploy failed” reports the cause.',
  },
  serviceUpdating: {
    ongoing: 'busy',
    condition: null,
    noAlert: 'It is intentional, and becomes updatePaused if it stalls.',
  },
  versionsApart: {
    ongoing: 'suggestion',
    condition: null,
    noAlert: 'It is normal during an upgrade. engineBug covers the harmful combinations.',
  },
  namesShared: { ongoing: 'suggestion', condition: null, noAlert: 'It is a suggestion.' },
  notBackedUp: {
    ongoing: 'suggestion',
    condition: null,
    noAlert: 'It is a suggestion. “Automation failed” reports a backup rule that does not work.',
  },
  hostAccess: {
    ongoing: 'idle',
    condition: null,
    noAlert: 'SSH access to nodes is optional. A backup that needs it fails with its own alert.',
  },
} as const satisfies Record<string, FindingClass>

export type FindingKind = keyof typeof FINDING_KINDS
export type FindingWithoutAlert = {
  [Kind in FindingKind]: (typeof FINDING_KINDS)[Kind] extends { noAlert: string } ? Kind : never
}[FindingKind]

export const findingKind = z.enum(
  Object.keys(FINDING_KINDS).filter((key): key is FindingKind => key in FINDING_KINDS),
)
