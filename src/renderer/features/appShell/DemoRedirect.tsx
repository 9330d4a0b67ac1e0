// Redirects to the demo swarm once its ID is known. This is the start page when running with --demo.
import { Navigate } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { useConnections } from '#api/clusterHooks.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import classes from './Frame.module.css'

export function DemoRedirect() {
  const { list, error } = useConnections()
  if (list === null && error === null) {
    return (
      <div className={classes.gutter}>
        <LoadingRows label="Starting the demo swarm" />
      </div>
    )
  }
  const demo = list?.find(({ connection }) => connection.demo)
  return <Navigate to={demo === undefined ? address.welcome : address.overview(demo.connection.id)} replace />
}
