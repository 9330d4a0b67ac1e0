// Deploys a project's mounted folders to nodes whose volumes are local folders. The scripts run with this machine's `sh`.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { assert, onTestFinished } from 'vitest'
import { adaptStack } from '#core/compose/adaptToSwarm/adaptStack.ts'
import { stackRequests } from '#core/compose/buildDeployRequests.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { createTarStream } from '#core/docker/tar.ts'
import { findProgram } from '#core/platform/processes.ts'
import { readRepository } from '../../main/features/stacks/files/readRepository.ts'
import { readStackFolder } from '../../main/features/stacks/files/readStackFolder.ts'
import { toTarEntries } from '../../main/features/stacks/folders/folderFiles.ts'
import type { WithHelper } from '../../main/features/stacks/folders/folderHelper.ts'
import { planFolders } from '../../main/features/stacks/plan/planFolders.ts'
import { trackFolderUpdate } from '../../main/features/stacks/folders/revertFolder.ts'
import { findDesiredVolumes } from '../../main/features/stacks/model/desiredVolumes.ts'
import type { ComparedService } from '../../main/features/stacks/plan/planServices.ts'
import type { LiveService } from '../../main/features/stacks/model/readLiveSwarm.ts'
import type { StoredRevision } from '../../main/features/stacks/revisions/revisionTable.ts'
import { toStoredSource } from '../../main/features/stacks/revisions/stripSecretsFromFiles.ts'
import type { AdaptChoices, FileChoices, PlanItem, StackSource } from '#shared/model/swarm/stack.ts'
import { sampleNode } from '../shared/samples.ts'
import { createLocalShell } from '../storage/localShell.ts'
import { stub } from '../stub.ts'
import { writeFiles } from './projectFolder.ts'
import { TestRepository } from './repositoryFixture.ts'

interface DeployOptions {
  readonly choices?: AdaptChoices
  readonly fileChoices?: FileChoices
  /** The number of the revision to roll back to. */
  readonly revision?: number
  /** If true, the services keep their specs, as after Docker's rollback. */
  readonly fails?: boolean
  readonly afterPlan?: () => void
  /** Runs after the update of the folders, which is then reverted. */
  readonly failingMigration?: () => void
  readonly mayReadFolder?: boolean
  readonly isFromGit?: boolean
  /** If true, the revision's stored files are deployed as an edit instead of a rollback. */
  readonly isEdit?: boolean
  /** If true, it deploys as version 0.5 did, without executable bits and links. */
  readonly isReleased?: boolean
}

const { signal } = new AbortController()
const git = { env: process.env }

export const busybox = findProgram('busybox', { env: process.env })

export function createFolderSwarm(
  files: Parameters<TestRepository['commit']>[1],
  tools: 'GNU' | 'BusyBox' = 'GNU',
) {
  const root = mkdtempSync(join(tmpdir(), 'swarmdeck-folders-'))
  onTestFinished(() => rmSync(root, { recursive: true, force: true }))
  const repository = new TestRepository(join(root, 'project'))
  repository.commit('Start', files)
  const state = { node: 'node1', unreachable: '', isDown: false, helpers: 0, sentBytes: 0 }
  const labelsByPath = new Map<string, Readonly<Record<string, string>>>()
  const bin = join(root, 'bin')
  mkdirSync(bin)
  if (tools === 'BusyBox') execFileSync(busybox ?? '', ['--install', '-s', bin])
  const history: StoredRevision[] = []
  let live: LiveService[] = []

  const pathOf = (volume = 'shop_www', node = state.node) => join(root, node, volume)
  function createVolume(path: string, labels: Readonly<Record<string, string>> = {}): string {
    if (mkdirSync(path, { recursive: true }) !== undefined) labelsByPath.set(path, labels)
    return path
  }
  const listVolumes = (node: string) => readdirSync(createVolume(join(root, node)))
  const withHelper: WithHelper = ({ node, mounts }, _, work) => {
    const cwd = mkdtempSync(join(root, 'helper-'))
    for (const [name, { Source, VolumeOptions }] of Object.entries(mounts))
      symlinkSync(createVolume(pathOf(Source ?? '', node.id), VolumeOptions?.Labels ?? {}), join(cwd, name))
    state.helpers += 1
    const local = createLocalShell(node.id, cwd, bin)
    async function* count(input: AsyncIterable<Uint8Array>) {
      for await (const chunk of input) {
        state.sentBytes += chunk.length
        yield chunk
      }
    }
    const shell: typeof local = {
      ...local,
      exec: (command, input, each) => local.exec(command, count(input), each),
    }
    return work({ shell, asShareOwner: async () => shell })
  }

  async function deploy({
    choices,
    fileChoices,
    revision,
    fails,
    afterPlan,
    failingMigration,
    mayReadFolder = true,
    isFromGit,
    isEdit,
    isReleased,
  }: DeployOptions = {}) {
    const rollbackTarget = revision === undefined ? undefined : history.at(-revision)
    const deployed = history[0]?.document.source
    const project = isFromGit
      ? (await readRepository({ url: repository.url, ref: '', path: '' }, git, signal)).source
      : await readStackFolder(repository.url, signal)
    if (isReleased) for (const listing of Object.values(project.listings ?? {})) delete listing.modes
    const source: StackSource =
      rollbackTarget?.document.source ??
      adaptStack(project, { stack: 'shop', choices: choices ?? {}, deployed }).source
    if (isReleased)
      for (const each of source.files) each.text = each.text.replace(/(?<=translator: ")\d+/, '4')
    const { file, problems } = loadStack(source)
    assert(file && problems.every(({ severity }) => severity !== 'error'), JSON.stringify(problems))
    const services = stackRequests(file, 'shop', '1.45').services.map(({ name, spec }) => {
      const existing = live.find((each) => each.name === name) ?? null
      const changes = JSON.stringify(existing?.spec) !== JSON.stringify(spec)
      return stub<ComparedService>({
        name,
        spec,
        live: existing,
        changes,
        item: stub<PlanItem>({ restarts: changes }),
      })
    })
    const volumes = findDesiredVolumes(services).map(({ name }) =>
      stub<PlanItem>({ name, note: '', verb: listVolumes(state.node).includes(name) ? 'leave' : 'create' }),
    )
    const nodes = ['node1', 'node2'].map((id) =>
      sampleNode({
        id,
        hostname: id,
        state: state.isDown ? 'down' : 'ready',
        availability: id === state.node ? 'active' : 'drain',
      }),
    )
    const found = nodes.flatMap(({ id }) => {
      const all = listVolumes(id).map((name) => {
        const folderDigest = labelsByPath.get(pathOf(name, id))?.['swarmdeck.folder-digest']
        return { name, stack: 'shop', options: { driver: 'local' }, passwordMark: '', folderDigest }
      })
      return id === state.unreachable ? [] : [[id, all] as const]
    })
    const stored = toStoredSource(source, file)
    const plan = await planFolders(
      { volumes, services },
      stub({ nodes, inspection: { volumes: new Map(found), holders: new Map() }, stackServices: live }),
      stub({ stacks: stub({ git }), history, withHelper, signal }),
      stub({
        stack: 'shop',
        source: stored,
        files: source.files,
        listings: source.listings,
        file,
        fileChoices,
        mayReadFolder,
        rollbackTarget: isEdit ? undefined : rollbackTarget,
      }),
    )
    const result = { ...plan, codes: plan.findings.map(({ severity, code }) => `${severity} ${code}`) }
    if (plan.findings.some(({ severity }) => severity === 'error')) return result
    afterPlan?.()
    const record = (outcome: string) =>
      stub<StoredRevision>({
        revision: stub({ outcome }),
        document: stub({ source: stored, plan: stub({ items: volumes }) }),
      })
    history.unshift(record('failed'))
    for (const { volume, node, files: content } of plan.fills)
      await content.open(signal, async (read) => {
        const folder = createVolume(pathOf(volume.name, node.id), volume.labels)
        const archive = createTarStream(toTarEntries(content.manifest, content.manifest.keys(), read))
        execFileSync('tar', ['-xp', '-C', folder], { input: await buffer(archive) })
      })
    const updates = plan.updates.map((each) => trackFolderUpdate(each, withHelper, !!failingMigration))
    for (const { apply } of updates) await apply(signal)
    failingMigration?.()
    if (failingMigration) for (const { revert } of updates) await revert(signal)
    if (fails ?? failingMigration) return result
    history[0] = record('converged')
    live = services.map(({ name, spec }) => stub<LiveService>({ name, spec }))
    return result
  }

  return {
    repository,
    state,
    pathOf,
    /** A program in this folder replaces the node's. */
    bin,
    deploy,
    commit: (changed: Parameters<TestRepository['commit']>[1]) => repository.commit('Change', changed),
    /** Writes as the app would. */
    write: (written: Readonly<Record<string, string>>) => writeFiles(pathOf(), written),
    read: (volume?: string) =>
      Object.fromEntries(
        readdirSync(pathOf(volume), { recursive: true, withFileTypes: true })
          .filter((each) => each.isFile())
          .map((each) => join(each.parentPath, each.name))
          .map((path) => [relative(pathOf(volume), path), readFileSync(path, 'utf8')]),
      ),
    removeSnapshots() {
      for (const name of listVolumes(state.node))
        if (name.includes('_files_')) rmSync(pathOf(name), { recursive: true })
    },
    moveToNode2() {
      listVolumes('node2')
      renameSync(pathOf(), pathOf('shop_www', 'node2'))
      state.node = 'node2'
    },
  }
}
