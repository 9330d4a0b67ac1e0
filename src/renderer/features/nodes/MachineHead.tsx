import { Button } from '@mantine/core'
import { IconRefresh } from '@tabler/icons-react'
import type { UseQueryResult } from '@tanstack/react-query'
import classes from './NodeMachine.module.css'

export interface MachineHeadProps {
  readonly id: string
  readonly title: string
  readonly again: string
  readonly query: Pick<UseQueryResult, 'data' | 'isFetching' | 'refetch'>
  readonly isDown: boolean
}

export function MachineHead({ id, title, again, query, isDown }: MachineHeadProps) {
  return (
    <div className={classes.head}>
      <h2 id={id}>{title}</h2>
      {query.data !== undefined && !isDown && (
        <Button
          size="xs"
          variant="subtle"
          color="gray"
          loading={query.isFetching}
          leftSection={<IconRefresh size={13} stroke={1.8} aria-hidden />}
          onClick={() => void query.refetch()}
        >
          {again}
        </Button>
      )}
    </div>
  )
}
