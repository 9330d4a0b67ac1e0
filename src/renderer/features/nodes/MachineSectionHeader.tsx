import { Button } from '@mantine/core'
import { IconRefresh } from '@tabler/icons-react'
import type { UseQueryResult } from '@tanstack/react-query'
import classes from './NodeDetails.module.css'

export interface MachineSectionHeaderProps {
  readonly id: string
  readonly title: string
  readonly refreshLabel: string
  readonly query: Pick<UseQueryResult, 'data' | 'isFetching' | 'refetch'>
  readonly isUnreachable: boolean
}

export function MachineSectionHeader({
  id,
  title,
  refreshLabel,
  query,
  isUnreachable,
}: MachineSectionHeaderProps) {
  return (
    <div className={classes.head}>
      <h2 id={id}>{title}</h2>
      {query.data !== undefined && !isUnreachable && (
        <Button
          size="xs"
          variant="subtle"
          color="gray"
          loading={query.isFetching}
          leftSection={<IconRefresh size={13} stroke={1.8} aria-hidden />}
          onClick={() => void query.refetch()}
        >
          {refreshLabel}
        </Button>
      )}
    </div>
  )
}
