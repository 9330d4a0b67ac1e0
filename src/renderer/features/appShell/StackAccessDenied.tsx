// Shown instead of a cluster-wide page if the user's access token is limited to certain stacks.
import { Button } from '@mantine/core'
import { Link } from 'react-router'
import type { Connection } from '#shared/model/connection.ts'
import { address } from '#api/pageUrls.ts'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import classes from './Frame.module.css'

export function StackAccessDenied({ connection: { id, stacks = [] } }: { readonly connection: Connection }) {
  return (
    <div className={classes.centre}>
      <EmptyState
        isPage
        title="This page requires access to the whole cluster"
        action={
          <Button component={Link} to={address.stacks(id)}>
            Show your stacks
          </Button>
        }
      >
        Your token is limited to {stacks.join(', ')}. An admin can give you a token for all stacks.
      </EmptyState>
    </div>
  )
}
