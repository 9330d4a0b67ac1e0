// Shows the Traefik that serves the sites, and offers to set it up.
import { Panel } from '../../ui/page/Panel.tsx'
import classes from '../apps/AppsPage.module.css'
import { ProxyItem } from '../apps/InfrastructurePanel.tsx'

export const ProxyCertificates = () => (
  <Panel title="Traefik" flush>
    <ul className={classes.list}>
      <ProxyItem />
    </ul>
  </Panel>
)
