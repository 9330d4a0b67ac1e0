import type { Role } from '#shared/access/access.ts'

export const roleNames: Readonly<Record<Role, string>> = {
  viewer: 'Viewer',
  operator: 'Operator',
  admin: 'Admin',
}

export const roleDescriptions: Readonly<Record<Role, string>> = {
  viewer:
    'Can view pages, logs, metrics and service settings, including passwords in environment variables. Cannot make changes, open terminals, or see secrets or join tokens.',
  operator:
    'Can change services, stacks and nodes, and open terminals in tasks. Cannot remove nodes or see join tokens.',
  admin: 'Has full access. An admin of all clusters can also manage people and settings.',
}

export const stackOperatorDescription =
  'Can deploy and change the selected stacks, and open terminals in their tasks. Can also reach data outside these stacks by mounting a node’s disks in a stack file.'

const dayFormat = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short', year: 'numeric' })

/** For example `23 Mar 2027`. */
export const formatDay = (at: string | Date): string => dayFormat.format(new Date(at))
