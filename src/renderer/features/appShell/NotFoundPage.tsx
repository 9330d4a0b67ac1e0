import { Button } from '@mantine/core'
import { Link, useLocation, useMatch } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import classes from './Frame.module.css'

export function NotFoundPage() {
  const { pathname } = useLocation()
  const connectionId = useMatch('/c/:connectionId/*')?.params.connectionId
  return (
    <div className={classes.centre}>
      <EmptyState
        isPage
        title="Page not found"
        action={
          connectionId === undefined ? (
            <Button component={Link} to={address.welcome}>
              Show your clusters
            </Button>
          ) : (
            <Button component={Link} to={address.overview(connectionId)}>
              Open the overview
            </Button>
          )
        }
      >
        There is no page at <code>{pathname}</code>.
      </EmptyState>
    </div>
  )
}
