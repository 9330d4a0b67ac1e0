// The metrics of all services, to find the busiest ones at a past time.
import { Page } from '#ui/page/Page.tsx'
import { MetricsControls } from './MetricsControls.tsx'
import { MetricsPane } from './MetricsPane.tsx'
import classes from './MetricsPane.module.css'

const SUBJECT = { kind: 'cluster', id: 'cluster' } as const

export const MetricsPage = () => (
  <Page>
    <div className={classes.toolbar}>
      <h1>Service metrics</h1>
      <MetricsControls kind="cluster" />
    </div>
    <MetricsPane subject={SUBJECT} name="all services" />
  </Page>
)
