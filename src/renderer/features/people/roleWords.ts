// Roles in words.
import type { Role } from '../../../shared/access/access.ts'

export const roleNames: Readonly<Record<Role, string>> = {
  viewer: 'Viewer',
  operator: 'Operator',
  admin: 'Admin',
}

export const aboutRole: Readonly<Record<Role, string>> = {
  viewer:
    'Sees pages, logs, metrics and the settings of services, including passwords in environment variables. Changes nothing, opens no terminal and sees no secrets or join tokens.',
  operator:
    'Changes services, stacks and nodes, and opens terminals in tasks. Does not remove nodes, and sees no join tokens.',
  admin: 'Does everything. With all clusters, also people and settings.',
}

export const aboutStackOperator =
  'Deploys and changes its stacks, and opens terminals in their tasks. Its stack files can still mount the disks of nodes.'

const day = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short', year: 'numeric' })

/** As in `23 Mar 2027`. */
export const formatDay = (at: string | Date): string => day.format(new Date(at))
