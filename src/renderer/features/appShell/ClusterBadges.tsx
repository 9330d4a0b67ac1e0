// Badges shown next to a cluster's name.
import { IconFlask, IconLock, IconStack2 } from '@tabler/icons-react'
import type { Connection } from '#shared/model/connection.ts'
import classes from './Header.module.css'

/** Keeps users from mistaking the demo for a real cluster. */
export function DemoBadge() {
  return (
    <span
      className={classes.mark}
      data-demo
      title="This swarm is simulated. No real cluster is accessed or changed."
    >
      <IconFlask size={13} stroke={1.8} aria-hidden />
      Demo
    </span>
  )
}

export function ReadOnlyBadge({ role }: Pick<Connection, 'role'>) {
  const reason = role === 'viewer' ? 'Your role is Viewer' : 'This connection is read-only'
  return (
    <span className={classes.mark} title={`${reason}, so you cannot make changes`}>
      <IconLock size={13} stroke={1.8} aria-hidden />
      Read-only
    </span>
  )
}

/** Indicates that the user's access token is limited to certain stacks. Otherwise renders nothing. */
export function StackScopeBadge({ stacks }: Pick<Connection, 'stacks'>) {
  if (stacks === undefined) return null
  return (
    <span className={classes.mark} title={`Lists and totals include only your stacks: ${stacks.join(', ')}`}>
      <IconStack2 size={13} stroke={1.8} aria-hidden />
      Your stacks
    </span>
  )
}
