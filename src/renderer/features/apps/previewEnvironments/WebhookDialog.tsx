// Sets up a cluster's webhook and shows how to add its URL and secret to the Git server.
import { Button, Tabs, TextInput } from '@mantine/core'
import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { useState, type ReactNode } from 'react'
import { allStacksRequiredMessage } from '#shared/access/stackScope.ts'
import { publicAddress, type Webhook, type WebhookDelivery } from '#shared/model/apps/webhook.ts'
import { isLoopbackUrl } from '#shared/util/loopback.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { appInfoQuery, keys } from '#api/queries.ts'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import { ConfirmForm } from '#ui/dialog/ConfirmForm.tsx'
import { CopyButton } from '#ui/CopyButton.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { DescriptionList } from '#ui/DescriptionList.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { useRoleBlock } from '../../actions/useDisabledReason.ts'
import shared from '../Apps.module.css'
import classes from './Previews.module.css'

interface WebhookTarget {
  readonly connectionId: string
  /** The repository URL. */
  readonly repository: string
}

const webhookQueryKey = (connectionId: string) => [...keys.apps(connectionId), 'webhook'] as const

export function useWebhook(target: WebhookTarget) {
  const client = useClient()
  return useQuery({
    queryKey: [...webhookQueryKey(target.connectionId), target.repository],
    queryFn: ({ signal }) => client.webhooks.get(target, { signal }),
    refetchInterval: 3_000,
  })
}

/** Returns the reason that the webhook cannot be set up, or null if it can. */
export function useWebhookDisabledReason(): string | null {
  const { data } = useQuery(appInfoQuery(useClient()))
  const roleBlock = useRoleBlock()
  const hasFullAccess = useClusterSelect(({ connection }) => connection.stacks === undefined)
  if (data?.host === 'desktop')
    return 'The desktop app cannot receive webhooks. Run Swarmdeck as a server (swarmdeck serve) instead'
  return roleBlock ?? (hasFullAccess ? null : allStacksRequiredMessage)
}

export const getWebhookUrl = ({ address, path }: Webhook): string =>
  `${address || window.location.origin}${path}`

export const openWebhook = (target: WebhookTarget): void =>
  openDialog('Webhook for new commits', (control) => <WebhookDialog target={target} control={control} />, 640)

interface CopyableTextProps {
  readonly text: string
  readonly label: string
  /** Displayed instead of `text`. The copy button still copies `text`. */
  readonly shown?: string
  readonly children?: ReactNode
}

export const CopyableText = ({ text, label, shown: displayText = text, children }: CopyableTextProps) => (
  <div className={classes.copied}>
    <code>{displayText}</code>
    <CopyButton text={text} label={label} />
    {children}
  </div>
)

const deliveryLabels = {
  accepted: { status: 'ok', word: 'Accepted' },
  ignored: { status: 'idle', word: 'Ignored' },
  refused: { status: 'bad', word: 'Refused' },
} as const

export function LastDelivery({ webhook: { last } }: { readonly webhook: Webhook }) {
  if (last === null) return <StatusLabel status="idle">No delivery yet</StatusLabel>
  const { status, word } = deliveryLabels[last.state]
  return (
    <div>
      <div className={classes.delivery}>
        <StatusLabel status={status}>{word}</StatusLabel>
        <span className={shared.faint}>
          {last.event} from {last.server}, <RelativeTime at={last.at} suffix="ago" />
        </span>
      </div>
      <p className={shared.faint}>{last.result}</p>
    </div>
  )
}

const confirmations = {
  renew: [
    'Renew secret',
    'The current secret will stop working immediately. Enter the new secret in every repository that calls this webhook.',
  ],
  turnOff: [
    'Turn off webhook',
    'The webhook’s secret will be deleted, and deliveries will be rejected for all apps and stacks in this cluster.',
  ],
} as const

function WebhookDialog({
  target,
  control,
}: {
  readonly target: WebhookTarget
  readonly control: DialogControl
}) {
  const { connectionId } = target
  const client = useClient()
  const cache = useQueryClient()
  const { data: webhook, error } = useWebhook(target)
  const secret = useQuery({
    queryKey: [...webhookQueryKey(connectionId), 'secret'],
    queryFn: ({ signal }) => client.webhooks.secret({ connectionId }, { signal }),
    gcTime: 0,
  })
  const [confirming, setConfirming] = useState<keyof typeof confirmations | null>(null)
  const change = useMutation({
    mutationFn: async (method: keyof typeof confirmations) => {
      await client.webhooks[method]({ connectionId })
      await cache.invalidateQueries({ queryKey: webhookQueryKey(connectionId) })
      setConfirming(null)
    },
  })
  const failure = change.error ?? error ?? secret.error
  const shownError = failure === null ? null : errorData(failure)
  if (webhook === undefined)
    return shownError === null ? (
      <LoadingRows label="Loading webhook settings" rows={3} />
    ) : (
      <ErrorNotice error={shownError} />
    )
  if (!webhook.isOn)
    return (
      <ConfirmForm
        key="on"
        intro="GitHub, GitLab or Gitea notifies Swarmdeck after each push. Swarmdeck then checks the repository for new commits immediately. This applies to every app, preview and stack in this cluster that uses the repository. Without a webhook, the same check runs once a minute."
        confirm="Turn on webhook"
        onConfirm={() => change.mutate('renew')}
        onClose={control.close}
        busy={change.isPending}
        error={shownError}
      />
    )
  if (confirming !== null)
    return (
      <ConfirmForm
        key={confirming}
        intro={confirmations[confirming][1]}
        confirm={confirmations[confirming][0]}
        note="Repositories are still checked every minute."
        destructive
        onConfirm={() => change.mutate(confirming)}
        onClose={() => setConfirming(null)}
        busy={change.isPending}
        error={shownError}
      />
    )
  return (
    <div className={classes.form}>
      <AddressField connectionId={connectionId} webhook={webhook} />
      <DescriptionList
        facts={[
          { label: 'Webhook URL', value: <CopyableText text={getWebhookUrl(webhook)} label="Copy URL" /> },
          { label: 'Secret', value: secret.data?.secret ? <Secret secret={secret.data.secret} /> : '…' },
          { label: 'Last delivery', value: <LastDelivery webhook={webhook} /> },
        ]}
      />
      {!webhook.isSaved && (
        <AttentionNotice tone="warn" title="The secret will be lost when Swarmdeck stops on this host.">
          Start Swarmdeck with “--key-file FILE” to keep the secret after a restart.
        </AttentionNotice>
      )}
      <Tabs defaultValue={webhook.last?.server ?? guessServer(target.repository)}>
        <Tabs.List aria-label="Git server">
          {Object.keys(setupSteps).map((server) => (
            <Tabs.Tab key={server} value={server}>
              {server}
            </Tabs.Tab>
          ))}
        </Tabs.List>
        {Object.entries(setupSteps).map(([server, list]) => (
          <Tabs.Panel key={server} value={server}>
            <ol className={classes.steps}>{list}</ol>
          </Tabs.Panel>
        ))}
      </Tabs>
      {shownError !== null && <ErrorNotice error={shownError} />}
      <div className={classes.foot}>
        <Button variant="default" onClick={() => setConfirming('renew')}>
          Renew secret…
        </Button>
        <Button variant="default" onClick={() => setConfirming('turnOff')}>
          Turn off…
        </Button>
        <Button className={classes.end ?? ''} onClick={control.close}>
          Done
        </Button>
      </div>
    </div>
  )
}

function Secret({ secret }: { readonly secret: string }) {
  const [isShown, setShown] = useState(false)
  return (
    <CopyableText text={secret} label="Copy secret" shown={isShown ? secret : '•'.repeat(24)}>
      <Button
        size="xs"
        variant="subtle"
        aria-label={isShown ? 'Hide secret' : 'Show secret'}
        onClick={() => setShown(!isShown)}
      >
        {isShown ? 'Hide' : 'Show'}
      </Button>
    </CopyableText>
  )
}

/** Edits the public address in the webhook URL. The value is saved on blur or when the user presses Enter. */
function AddressField({
  connectionId,
  webhook,
}: {
  readonly connectionId: string
  readonly webhook: Webhook
}) {
  const client = useClient()
  const cache = useQueryClient()
  const [addressInput, setAddressInput] = useState(webhook.address)
  const save = useMutation({
    mutationFn: (address: string) => client.webhooks.setAddress({ connectionId, address }),
    onSuccess: () => cache.invalidateQueries({ queryKey: webhookQueryKey(connectionId) }),
  })
  const saveIfChanged = (): void => {
    if (publicAddress.safeParse(addressInput).data !== webhook.address) save.mutate(addressInput)
  }
  const isLocal = isLoopbackUrl(getWebhookUrl(webhook))
  return (
    <TextInput
      label="Address that the Git server uses to reach this host"
      description={
        isLocal
          ? 'The current address is only reachable from this computer. Set up a reverse proxy that forwards /hooks/ to this host, and enter the proxy’s address.'
          : 'If you use a reverse proxy, it needs to forward only the path /hooks/.'
      }
      placeholder={window.location.origin}
      value={addressInput}
      error={save.error === null ? undefined : errorData(save.error).message}
      onChange={(event) => {
        setAddressInput(event.currentTarget.value)
        save.reset()
      }}
      onBlur={saveIfChanged}
      onKeyDown={(event) => event.key === 'Enter' && saveIfChanged()}
      autoComplete="off"
      spellCheck={false}
      autoFocus
    />
  )
}

const guessServer = (url: string): WebhookDelivery['server'] =>
  /gitlab/i.test(url) ? 'GitLab' : /gitea|forgejo|codeberg/i.test(url) ? 'Gitea' : 'GitHub'

const setupSteps: Readonly<Record<WebhookDelivery['server'], ReactNode>> = {
  GitHub: (
    <>
      <li>
        In the repository, open <b>Settings ▸ Webhooks ▸ Add webhook</b>.
      </li>
      <li>
        Paste the URL into <b>Payload URL</b> and the secret into <b>Secret</b>.
      </li>
      <li>
        Select the individual events <b>Pushes</b> and <b>Pull requests</b>.
      </li>
    </>
  ),
  GitLab: (
    <>
      <li>
        In the project, open <b>Settings ▸ Webhooks ▸ Add new webhook</b>.
      </li>
      <li>
        Paste the URL into the <b>URL</b> field and the secret into <b>Signing token</b> or{' '}
        <b>Secret token</b>.
      </li>
      <li>
        Select <b>Push events</b> and <b>Merge request events</b>.
      </li>
    </>
  ),
  Gitea: (
    <>
      <li>
        In the repository, open <b>Settings ▸ Webhooks ▸ Add Webhook ▸ Gitea</b>.
      </li>
      <li>
        Paste the URL into <b>Target URL</b> and the secret into <b>Secret</b>. Choose <b>All Events</b>.
      </li>
      <li>
        If the Swarmdeck host has a private address, add the address to <b>ALLOWED_HOST_LIST</b> under
        [webhook] in app.ini.
      </li>
    </>
  ),
}
