// What a restore, or forcing a new cluster, may have left on its machine where Swarmdeck ended in the middle. The machine
// undoes by itself whatever it was not told to keep; that is told it in the moment before it may lead (raftState/jobScript.ts).
import { basename, dirname } from 'node:path/posix'
import type { Operation } from '../../../shared/model/operation.ts'
import { shellLine } from '../../../shared/text/shellQuote.ts'
import {
  onlyManagerOf,
  outsideDetail,
  replacedFolder,
  serviceCommand,
  usualService,
} from '../cluster/index.ts'

export interface LeftThere {
  /** One clause. */
  readonly detail: string
  /** What to do about it, a line each; commands stand alone. */
  readonly log: readonly string[]
}

/** Pure. @param operation `swarm.restore` or `swarm.forceNew` as it was noted last */
export function leftByForcing({ action, steps }: Pick<Operation, 'action' | 'steps'>): LeftThere {
  const forcing = steps.find(({ title }) => onlyManagerOf(title) !== null)
  const name = onlyManagerOf(forcing?.title ?? '')
  if (forcing === undefined || name === null) return { detail: 'Nothing had begun', log: [] }
  const folder = steps.map((step) => replacedFolder(step.detail)).find((found) => found !== null) ?? null
  if (forcing.state === 'done') return { detail: `${name} leads`, log: [] }
  if (forcing.state === 'waiting' || forcing.detail === 'Not begun') {
    const detail = `${name} is as it was before, or puts that back by itself within some minutes`
    if (folder === null) return { detail, log: [] }
    // The only manager of its swarm needs nobody to lead it again, and the machine keeps what leads.
    return {
      detail: `${detail}, unless it leads the restored swarm by then`,
      log: [
        `If ${name} leads it, or was itself restarted meanwhile, what was there before is put back by hand:`,
        ...putBack(folder),
      ],
    }
  }
  const detail = `Whether ${name} leads is not known`
  // Such an engine does not know that it was in a swarm, and neither does its page.
  const isOutside = steps.some((step) => step.detail === outsideDetail)
  const goOn = isOutside
    ? `Where nobody leads, this goes on, on ${name}: docker swarm init --force-new-cluster. Any other new swarm there erases what it knew.`
    : `Where nobody leads, the page of this cluster offers to force a new one on ${name}: that goes on.`
  if (action.kind !== 'swarm.restore') {
    const isOpen = steps.some(({ title }) => title.startsWith('Open the key'))
    return { detail, log: isOpen ? [goOn, 'Until then its key may lie open on its disk.'] : [goOn] }
  }
  return { detail, log: [goOn, `Or put back what was there before, on ${name}:`, ...putBack(folder)] }
}

/** Moves nothing where the folder is gone: then it was put back already. */
function putBack(folder: string | null): string[] {
  if (folder === null) return ['docker swarm leave --force']
  const kept = basename(folder)
  const aside = kept.replace('before-restore', 'restored')
  const moving = [
    ['cd', dirname(folder)],
    ['test', '-d', kept],
    ['mv', 'swarm', aside],
    ['mv', kept, 'swarm'],
  ]
  return [
    `sudo ${serviceCommand(usualService, 'stop')}`,
    shellLine(['sudo', 'sh', '-c', moving.map((words) => shellLine(words)).join(' && ')]),
    `sudo ${serviceCommand(usualService, 'start')}`,
  ]
}
