// Shows the Traefik that serves the sites, and the certificates that the user added to it.
import { Button, Group } from '@mantine/core'
import { listOwnCertificates } from '#shared/network/ownCertificates.ts'
import { isTraefik, readProxySettings } from '#shared/network/proxyService.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { useCluster } from '#api/clusterHooks.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { formatList } from '#ui/format.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { useNow } from '#ui/useNow.ts'
import { ActionButton } from '../actions/ActionButton.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import classes from '../apps/AppsPage.module.css'
import { Item, ProxyItem } from '../apps/InfrastructurePanel.tsx'
import { openRenewSecret } from '../secrets/openDialogs.tsx'
import { useSecretsAndConfigs } from '../secrets/useSecretsAndConfigs.ts'
import { openAddCertificate } from './AddCertificateDialog.tsx'

const WARN_BEFORE_EXPIRY_MS = 14 * DAY_MS

export function ProxyCertificates() {
  const { connection, services } = useCluster()
  const blocked = useDisabledReason()
  const managed = services.find(({ labels }) => readProxySettings(labels) !== null)
  const addButton = (
    <DisabledReason reason={blocked}>
      <Button size="xs" variant="default" onClick={() => openAddCertificate(connection.id)}>
        Add a certificate…
      </Button>
    </DisabledReason>
  )
  return (
    <Panel title="Traefik" flush action={managed && addButton}>
      <ul className={classes.list}>
        <ProxyItem />
        {managed && <CertificateItems connectionId={connection.id} serviceId={managed.id} />}
        {!managed && services.some(({ image }) => isTraefik(image)) && (
          <Item
            status="idle"
            name="Swarmdeck does not edit your Traefik’s settings"
            detail="Add certificates or the DNS challenge in its configuration"
          />
        )}
      </ul>
    </Panel>
  )
}

function CertificateItems({
  connectionId,
  serviceId,
}: {
  readonly connectionId: string
  readonly serviceId: string
}) {
  const now = useNow()
  const blocked = useDisabledReason()
  const { objects, error } = useSecretsAndConfigs(connectionId)
  if (error !== null)
    return <Item status="warn" name="The certificates could not be loaded" detail={error.message} />
  return listOwnCertificates(objects ?? [], serviceId).map(({ secret, details }) => {
    const leftMs = Date.parse(details?.validTo ?? '') - now
    return (
      <Item
        key={secret.id}
        status={leftMs < 0 ? 'bad' : leftMs > WARN_BEFORE_EXPIRY_MS ? 'ok' : 'warn'}
        name={formatList(details?.names ?? [secret.name], 4)}
        detail={
          details
            ? `${leftMs < 0 ? 'expired' : 'expires'} on ${details.validTo.slice(0, 10)}`
            : 'expiry unknown'
        }
        action={
          <Group gap="xs" wrap="nowrap">
            <DisabledReason reason={blocked}>
              <Button size="xs" variant="default" onClick={() => openRenewSecret(connectionId, secret)}>
                Renew…
              </Button>
            </DisabledReason>
            <ActionButton size="xs" action={{ kind: 'app.removeCertificate', secret: secret.name }}>
              Remove…
            </ActionButton>
          </Group>
        }
      />
    )
  })
}
