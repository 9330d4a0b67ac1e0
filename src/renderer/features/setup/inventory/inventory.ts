// The hosts and groups of an Ansible inventory, and the precedence of their variables.
import { MAX_SETUP_SERVERS, TOO_MANY_SERVERS } from '#shared/model/setup/setupChoices.ts'
import { expandRanges } from './expandRanges.ts'

export type Variables = ReadonlyMap<string, string>

export interface InputProblem {
  /** Starts at 1. Omitted if the problem is not in a single line. */
  readonly line?: number
  /** The entry, host or group that has the problem. Excludes variables, which may hold passwords. */
  readonly text: string
  readonly reason: string
}

/** A host or a group. */
interface Member {
  readonly variables: Map<string, string>
  readonly parents: Set<string>
}

export class Inventory {
  readonly hosts = new Map<string, Member>()
  readonly groups = new Map([
    ['all', createMember()],
    ['ungrouped', createMember()],
  ])

  /** Creates the group if it does not exist. */
  group(name: string): Member {
    const group = this.groups.get(name) ?? createMember()
    this.groups.set(name, group)
    return group
  }

  /** A repeated name is the same host. Returns an error message or null. */
  addHosts(pattern: string, group: string, variables: Variables): string | null {
    const entries = expandRanges(pattern)
    if (typeof entries === 'string') return entries
    for (const entry of entries) {
      const [, name = entry, port] = /^\[(.+)\]:(\d+)$/.exec(entry) ?? /^([^:]+):(\d+)$/.exec(entry) ?? []
      const known = this.hosts.get(name)
      if (known === undefined && this.hosts.size >= MAX_SETUP_SERVERS) return TOO_MANY_SERVERS
      // Ansible silently ignores the second port.
      if (known !== undefined && port !== undefined && port !== (known.variables.get('ansible_port') ?? '22'))
        return 'This name is already listed with another port. Give each server its own name, and set ansible_host.'
      const host = known ?? createMember()
      this.hosts.set(name, host)
      if (known === undefined && port !== undefined) host.variables.set('ansible_port', port)
      for (const [key, value] of variables) host.variables.set(key, value)
      if (group !== 'all' && group !== 'ungrouped') host.parents.add(group)
    }
    return null
  }

  /**
   * Returns each host's variables by its name. A host overrides its groups, and a deeper group overrides a
   * shallower group. At equal depth, the higher `ansible_group_priority` wins, and then the later name.
   */
  resolve(): Map<string, Variables> | InputProblem {
    const priorityOf = (name: string) => Number(this.group(name).variables.get('ansible_group_priority') ?? 1)
    const ordered = new Set(['all'])
    while (ordered.size < this.groups.size) {
      const remaining = [...this.groups.keys()].filter((name) => !ordered.has(name))
      const level = remaining.filter((name) =>
        [...this.group(name).parents].every((each) => ordered.has(each)),
      )
      if (level.length === 0)
        return {
          text: remaining.join(', '),
          reason: 'A group cannot contain itself. Check the children of these groups.',
        }
      for (const name of level.toSorted().toSorted((a, b) => priorityOf(a) - priorityOf(b))) ordered.add(name)
    }
    return new Map(
      [...this.hosts].map(([name, host]) => {
        const ancestors = new Set(['all', ...(host.parents.size === 0 ? ['ungrouped'] : host.parents)])
        for (const each of ancestors) for (const parent of this.group(each).parents) ancestors.add(parent)
        const groups = [...ordered].filter((each) => ancestors.has(each)).map((each) => this.group(each))
        return [name, new Map([...groups, host].flatMap(({ variables }) => [...variables]))]
      }),
    )
  }
}

const createMember = (): Member => ({ variables: new Map(), parents: new Set() })
