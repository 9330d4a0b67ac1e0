// The layout for pages that replace the cluster view when the swarm is missing or unhealthy.
import { Button } from '@mantine/core'
import { IconRefresh } from '@tabler/icons-react'
import { useState, type ReactNode } from 'react'
import type { Connection } from '#shared/model/connection.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import type { Status } from '#ui/status/status.ts'
import { useConnectionDialogs } from '../../connections/connectionDialogsContext.ts'
import classes from './Recovery.module.css'

export interface ProblemLayoutProps {
  readonly connection: Connection
  readonly status: Status
  readonly title: string
  readonly description: ReactNode
  /** Called by the "Check again" button, which shows a spinner until the returned promise resolves. */
  readonly onRefresh: () => Promise<void> | void
  readonly children: ReactNode
}

export function ProblemLayout({
  connection,
  status,
  title,
  description,
  onRefresh,
  children,
}: ProblemLayoutProps) {
  const dialogs = useConnectionDialogs()
  const [isRefreshing, setRefreshing] = useState(false)
  const refresh = async () => {
    setRefreshing(true)
    await onRefresh()
    setRefreshing(false)
  }
  return (
    <div className={classes.page}>
      <header className={classes.head}>
        <StatusGlyph status={status} size={16} />
        <h1>{title}</h1>
        <div className={classes.headActions}>
          <Button
            variant="default"
            loading={isRefreshing}
            leftSection={<IconRefresh size={15} stroke={1.6} aria-hidden />}
            onClick={() => void refresh()}
          >
            Check again
          </Button>
          {!connection.demo && (
            <Button variant="default" onClick={() => dialogs.edit(connection)}>
              Edit connection…
            </Button>
          )}
        </div>
      </header>
      <p className={classes.description}>{description}</p>
      {children}
    </div>
  )
}
