// Runs the real steps of a move on a `MemorySwarm`. The scripts and the copy are stubs that record events.
import { posix } from 'node:path'
import { vi } from 'vitest'
import { DockerApiError } from '../../demo/dockerApiError.ts'
import * as transfer from '#core/transfer/transfer.ts'
import { moveNeedsPin, type MoveRecord } from '../../main/features/storage/moveService/moveJournalEntry.ts'
import { runMove } from '../../main/features/storage/moveService/runMove.ts'
import * as volumeShell from '../../main/features/storage/moveService/volumeShell.ts'
import { VolumeSync } from '../../main/features/storage/moveService/volumeSync.ts'
import * as hostPath from '../../main/features/storage/replaceData/replaceHostPath.ts'
import * as volumeContents from '../../main/features/storage/replaceData/replaceVolumeContents.ts'
import type { AllTools } from '../actions/actionDepsFixture.ts'
import { MemorySwarm, type MemoryNode } from '../engine/memorySwarm.ts'

export class MoveFixture extends MemorySwarm {
  /** The journal's entries, by operation ID. */
  readonly journal = new Map<string, MoveRecord>()
  /** The exit status of a script on the target, by its name. The default is 0. */
  readonly statuses: Record<string, number> = {}
  /** The output of `du` and `stat -f`. */
  readonly outputs: Record<string, string> = { used: '1000\t.', free: '1500 1024 disk' }
  /** The mounts of each helper container on the source. */
  readonly sourceMounts: unknown[] = []
  readonly hasTargetChanged = vi.spyOn(VolumeSync.prototype, 'hasTargetChanged').mockResolvedValue(false)
  readonly checkRoute = vi.spyOn(VolumeSync.prototype, 'checkRoute').mockResolvedValue()
  readonly hostScript = vi.spyOn(hostPath, 'runHostScript')
  readonly resolve = vi.spyOn(hostPath, 'resolveHostTarget')
  readonly closeTransfer = vi.fn(async () => {})
  readonly release = vi.fn()
  overrides: Partial<AllTools> = {}

  constructor() {
    super()
    const nodeOf = (id: string): MemoryNode => (id.endsWith('node1') ? this.node1 : this.node2)
    const runScript = (script: string, data: string) => {
      this.record(`${script} ${data}`)
      return { status: this.statuses[script] ?? 0, output: '' }
    }
    vi.spyOn(VolumeSync.prototype, 'runPass').mockImplementation(async ({ isLive }) =>
      this.record(isLive ? 'live pass' : 'last pass'),
    )
    const open = { route: { kind: 'direct' }, close: this.closeTransfer }
    vi.spyOn(transfer, 'openTransfer').mockImplementation(vi.fn().mockResolvedValue(open))
    vi.spyOn(volumeShell, 'openVolumeShell').mockImplementation(async (_, options) => {
      const { name = '', hostname, mounts, labels } = options
      const node = nodeOf(hostname)
      if (node.containers.has(name)) throw new DockerApiError(409, 'the name is in use')
      node.addContainer(name, mounts, 'running', labels)
      if (node === this.node1) this.sourceMounts.push(...mounts)
      const { outputs } = this
      async function* exec(command: readonly string[]) {
        yield Buffer.from(outputs[command.at(-1)?.split('-').at(-1) ?? ''] ?? '')
        return { code: 0, stderr: '' }
      }
      const shell = { label: name, container: name, hasSessionLimit: true, exec }
      return { id: name, image: 'helper', shell, [Symbol.asyncDispose]: async () => {} }
    })
    this.resolve.mockImplementation(async ({ host }, requested) => {
      const info = nodeOf(host.address).paths.get(requested)
      const path = info?.realPath ?? requested
      const kind = info === undefined ? 'missing' : info.kind === 'file' ? 'file' : 'folder'
      return { path, workFolder: posix.dirname(path), kind }
    })
    this.hostScript.mockImplementation(async ({ volume }, script) => runScript(script, volume))
    vi.spyOn(hostPath, 'createHostFolder').mockImplementation(async (_, path) => this.record(`mkdir ${path}`))
    vi.spyOn(volumeContents, 'runVolumeScript').mockImplementation(async ({ volume }, script) =>
      runScript(script, volume),
    )
    vi.spyOn(volumeContents, 'runScript').mockImplementation(async ({ volume }) =>
      runScript('marker', volume),
    )
  }

  override context() {
    const { moves, replicaJournal } = super.context().tools
    const isHeld = (id: string) => [...this.journal.values()].some((entry) => moveNeedsPin(entry, id))
    const save = (id: string, record: MoveRecord | null): void =>
      void (record === null ? this.journal.delete(id) : this.journal.set(id, record))
    return super.context({
      moves: { ...moves, save, release: this.release, list: () => [...this.journal.values()] },
      replicaJournal: { ...replicaJournal, pins: replicaJournal.pins && { ...replicaJournal.pins, isHeld } },
      ...this.overrides,
    })
  }

  /** Moves the service `db` to node2. */
  move(): Promise<string> {
    return this.run(
      runMove({ kind: 'service.move', service: 'db', node: 'node2', stackFile: false }, this.context()),
    )
  }
}
