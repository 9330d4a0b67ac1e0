// Fake dependencies (tools) for actions. By default, they connect to nothing and store nothing.
import { PendingPlans } from '../../main/features/stacks/plan/pendingPlans.ts'
import { buildVersion } from '../../main/features/apps/build/buildVersion.ts'
import { stackFileTools } from '../../main/features/stacks/fileSync/syncStackFile.ts'
import type { AlwaysOnTools } from '../../main/features/alwaysOnHost/tools.ts'
import type { AppTools } from '../../main/features/apps/appTools.ts'
import type { BackupTools } from '../../main/features/backups/backupTools.ts'
import type { ClusterTools } from '../../main/features/cluster/clusterTools.ts'
import type { NodeTools } from '../../main/features/nodes/nodeTools.ts'
import type { UpdateTools } from '../../main/features/nodeUpdates/updateTools.ts'
import type { RebuildTools } from '../../main/features/clusterRebuild/rebuildTools.ts'
import type { RelocationTools } from '../../main/features/shareLocations/relocationPlan.ts'
import type { SetupTools } from '../../main/features/setup/setupTools.ts'
import type { ProjectTools } from '../../main/features/composeProjects/projectTools.ts'
import type { MoveTools } from '../../main/features/storage/moveService/moveJournalEntry.ts'

export type AllTools = AlwaysOnTools &
  AppTools &
  BackupTools &
  ClusterTools &
  MoveTools &
  NodeTools &
  UpdateTools &
  RebuildTools &
  RelocationTools &
  SetupTools &
  ProjectTools

const unexpected = (what: string) => (): never => {
  throw new Error(`the test did not expect ${what}`)
}

/** Behaves as if no other installation used the swarm. */
export const localHistory: AllTools['stacks']['history'] = {
  sync: async () => {},
  publish: async () => [],
  createLock: () => ({
    tryAcquire: async () => null,
    assertHeld: async () => {},
    listWarnings: () => [],
    release: async () => {},
  }),
  deleteValues: async () => {},
  isEnabled: async () => false,
  setEnabled: unexpected('a change of the history setting'),
}

/** Any dependency that `overrides` does not provide is a stub that throws or does nothing. */
export function toolsWith(overrides: Partial<AllTools>): AllTools {
  const stacks: AllTools['stacks'] = overrides.stacks ?? {
    plans: new PendingPlans(),
    revisions: {
      list: unexpected('revisions'),
      listAll: () => [],
      merge: unexpected('a new revision'),
      newest: unexpected('revisions'),
      get: unexpected('a revision'),
      add: unexpected('a new revision'),
      adopt: unexpected('a new revision'),
      settle: unexpected('a revision'),
      stamp: unexpected('a revision'),
      saveLog: unexpected('a revision'),
      readLog: unexpected('a revision'),
      clear: unexpected('a revision'),
    },
    history: localHistory,
    variables: {
      saveShared: unexpected('variables to save'),
      isSaved: unexpected('saved variables'),
      getKnown: unexpected('saved variables'),
      save: unexpected('variables to save'),
      forget: unexpected('variables to delete'),
      get: unexpected('saved variables'),
    },
    marks: { save: async () => {}, get: () => ({}) },
    images: { list: () => [] },
    nodes: unexpected('the nodes'),
    nodeHost: unexpected('a node connection'),
    freeDisk: async () => new Map(),
    scaledByLoad: () => new Set<string>(),
    lastLocation: () => null,
    shares: { list: () => [] },
    git: { env: {} },
  }
  return {
    connection: { id: 'connection', name: 'lab' },
    caller: { via: 'rest', user: 'tester' },
    stacks,
    stackFile: stackFileTools(stacks),
    findVolumes: unexpected('a volume lookup'),
    createMountFolder: async () => {},
    checkNewMount: async () => ({ noCopy: false, warnings: [] }),
    setup: unexpected('a setup'),
    previewAction: unexpected('another preview'),
    operations: {
      run: unexpected('another action'),
      find: () => undefined,
      detach: unexpected('a stop'),
      subscribe: () => () => {},
    },
    logins: unexpected('registry credentials'),
    savedCredentials: () => null,
    buildLogins: async () => null,
    clusterState: unexpected('the cluster state'),
    nodeHost: unexpected('a node connection'),
    connectedHost: unexpected('a shell'),
    connectedEngine: unexpected('the connected engine'),
    knownManagers: () => [],
    findManagerWithLeader: async () => null,
    otherConnections: () => [],
    network: {
      remedy: () => null,
      test: unexpected('a network test'),
      addOverlay: unexpected('a test of the overlay'),
    },
    updates: {
      cache: { read: unexpected('a check for updates'), invalidate: () => {} },
      server: unexpected('a node update'),
      testNetwork: unexpected('a network test'),
      running: new Set(),
      quitSignal: new AbortController().signal,
    },
    clusterAccess: null,
    markers: { get: () => null, remove: unexpected('the host’s record') },
    alwaysOn: { preview: unexpected('a move'), start: unexpected('a move') },
    moves: {
      list: () => [],
      save: () => {},
      release: () => {},
      moveBackupHistory: () => {},
      copyAppImage: async () => ({ missing: [] }),
    },
    preflight: async () => ({ willPin: () => false, pinNow: async () => {} }),
    followMove: () => [],
    moveBackupHistory: () => {},
    replicaJournal: { note: () => {}, forget: () => {} },
    appStore: { addBuild: () => {}, builds: () => [], commits: () => [], forget: () => {} },
    allowRepository: () => {},
    buildVersion,
    buildSecrets: { save: async () => {}, get: () => ({}) },
    saveDockerfile: unexpected('a Dockerfile to push'),
    repositories: {
      branches: unexpected('branches'),
      pullRequests: unexpected('pull requests'),
      pullRequest: unexpected('a pull request'),
      inspect: unexpected('a clone'),
    },
    cacheContext: unexpected('a build context to save'),
    isChanging: () => false,
    nodeMetrics: () => [],
    unreachableNodes: () => new Set(),
    newestImage: unexpected('the newest version of an image'),
    readHubDigest: async () => null,
    keptImages: async () => [],
    imageUses: { record: () => {}, list: () => [] },
    unlockKeys: {
      save: unexpected('a key to save'),
      saveFallback: unexpected('another key to save'),
      current: () => null,
      all: () => [],
      clearFallbacks: () => {},
      retire: async () => {},
      forget: async () => {},
      lastSwarm: () => null,
      formerSwarm: () => null,
    },
    backups: {
      list: unexpected('backups'),
      get: unexpected('a backup'),
      add: unexpected('a new backup'),
      read: unexpected('a backup'),
      remove: unexpected('a backup'),
    },
    backupKeys: { get: () => null, save: async () => {}, forget: () => {} },
    recordRestore: () => {},
    readSettings: unexpected('the settings for a cluster definition'),
    definitions: {
      isEncrypted: () => false,
      list: unexpected('a cluster definition'),
      listSeries: unexpected('a cluster definition'),
      read: unexpected('a cluster definition'),
      readImage: unexpected('a cluster definition'),
      add: unexpected('a cluster definition'),
      addImage: unexpected('a cluster definition'),
      listOfSwarm: unexpected('a cluster definition'),
      recordTest: unexpected('a cluster definition'),
      remove: unexpected('a cluster definition'),
    },
    storedBackups: {
      add: unexpected('a data backup to save'),
      read: unexpected('a data backup to read'),
      find: unexpected('a data backup'),
      list: unexpected('data backups'),
      listOwn: unexpected('the backups of this swarm'),
      listWrittenSince: () => [],
      isIncremental: () => false,
      chooseRepository: unexpected('a restic repository'),
      openRepository: unexpected('a restic repository'),
      openRepositoryOf: unexpected('a restic repository'),
      isOwn: () => true,
      seriesOf: () => [],
      wouldDelete: unexpected('a preview of retention'),
      prune: unexpected('retention'),
      recordDamage: unexpected('a damaged repository'),
      recordLoad: unexpected('the result of a restore'),
      remove: unexpected('a data backup to remove'),
    },
    rebuildJournal: unexpected('the journal of a restore'),
    destinationNames: () => [],
    moveHistory: () => {},
    cachedBackups: () => [],
    rules: { find: () => null, import: unexpected('a rule to save') },
    adoptCredentials: unexpected('credentials to save'),
    imageRegistry: unexpected('a registry'),
    context: unexpected('a build context'),
    project: unexpected('a project'),
    socket: '/var/run/docker.sock',
    shareAllowsRoot: () => false,
    sharePassword: () => null,
    ...overrides,
  }
}
