// For tests: what the stand-in of an engine lacks for a swarm that locks itself: autolock that is turned on later, and the
// certificate on a machine's disk, which names its swarm.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { vi } from 'vitest'
import { z } from 'zod'
import { FakeSwarmApi, type FakeMachine } from '../state/fakeSwarmApi.ts'

const folder = join(import.meta.dirname, '../data')
const read = (...path: readonly string[]): string => readFileSync(join(folder, ...path), 'utf8')
/** As read from a manager of the swarm with this id. */
const ours = { swarmId: 'yk86uy2rbzbn24ii5jo02bdqy', said: linesOf('debian12Manager.txt') }
const foreign = read('raft', 'locked-node.crt').replaceAll(/^/gm, 'certificate ')

function linesOf(fixture: string): string {
  const lines = read('machines', fixture).split('\n')
  return lines.filter((line) => line.startsWith('certificate ')).join('\n')
}

/** Until `vi.restoreAllMocks`. Swarms that are made by request get the id that the certificate names. */
export function teachAutolock(): void {
  // oxlint-disable-next-line typescript/unbound-method -- applied to each engine's own below
  const { answer } = FakeSwarmApi.prototype
  vi.spyOn(FakeSwarmApi.prototype, 'answer').mockImplementation(function (this: FakeSwarmApi, ...request) {
    const [machine, method, path] = request
    const asked = `${method} ${path}`
    if (asked === 'POST /swarm/update') {
      Object.assign(machine.swarm ?? {}, { unlockKey: `SWMKEY-1-${machine.name}` })
      return {}
    }
    const said = answer.apply(this, request)
    if (asked === 'POST /swarm/init') Object.assign(machine.swarm ?? {}, { id: ours.swarmId })
    if (asked !== 'GET /swarm') return said
    const EncryptionConfig = { AutoLockManagers: machine.swarm?.unlockKey !== '' }
    return { ...z.looseObject({}).parse(said), Version: { Index: 1 }, Spec: { EncryptionConfig } }
  })
}

/** Its engine starts again and is locked; root may read the certificate there. */
export function restartLocked(machine: FakeMachine): void {
  const certificate = machine.swarm?.id === ours.swarmId ? ours.said : foreign
  Object.assign(machine, {
    state: 'locked',
    shell: async (script: string) => (script.includes('swarm-node.crt') ? certificate : ''),
  })
}
