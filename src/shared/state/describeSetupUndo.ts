import type { ActionPreview, Consequence } from './operation.ts'
import { joinNames } from '../text/strings.ts'
import type { Setup } from '../model/setup/setup.ts'

/**
 * The wizard and the list of operations show this same dialog.
 * @param servers the names of the servers that are in the swarm
 */
export function describeSetupUndo(kind: Setup['kind'], swarm: string, servers: readonly string[]) {
  const leaving: Consequence = {
    tone: 'warn',
    text: `${joinNames(servers, 4)} will leave the swarm.`,
    detail: kind === 'join' ? 'Running tasks will be rescheduled on other nodes.' : '',
  }
  const deleted: Consequence = {
    tone: 'bad',
    text: 'The swarm will be deleted.',
    detail: 'Everything deployed to the swarm will be lost.',
  }
  const installed: Consequence = {
    tone: 'ok',
    text: 'Docker will stay installed.',
    detail: 'Any firewall rules that Swarmdeck added for the swarm ports will be removed.',
  }
  const changes = kind === 'new' ? [deleted, leaving] : [leaving]
  return {
    title: 'Undo this setup?',
    intro: 'Unreachable servers will be skipped and reported.',
    consequences: [...(servers.length === 0 ? [] : changes), installed],
    typedName:
      servers.length === 0 ? null : kind === 'join' && servers.length === 1 ? (servers[0] ?? swarm) : swarm,
    confirm: 'Undo setup',
    destructive: true,
    note: 'Your settings will be kept, so you can run the setup again.',
  } satisfies Partial<ActionPreview>
}
