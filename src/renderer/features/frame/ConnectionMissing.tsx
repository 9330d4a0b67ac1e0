// Shown if the URL refers to a cluster that is not saved.
import { Button } from '@mantine/core'
import { Link } from 'react-router'
import { address } from '../../api/addresses.ts'
import { EmptyState } from '../../ui/EmptyState.tsx'
import classes from './Frame.module.css'

export function ConnectionMissing() {
  return (
    <div className={classes.centre}>
      <EmptyState
        isPage
        title="Cluster not found"
        action={
          <Button component={Link} to={address.welcome}>
            Show your clusters
          </Button>
        }
      >
        This link points to a connection that was removed or that belongs to another Swarmdeck installation.
      </EmptyState>
    </div>
  )
}
