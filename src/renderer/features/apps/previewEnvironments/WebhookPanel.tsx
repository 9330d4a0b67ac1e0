// Shows the cluster's webhook URL and last delivery on an app's page.
import { Button } from '@mantine/core'
import type { App } from '#shared/model/apps/app.ts'
import { useConnectionId, useHasServers } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import classes from '../Apps.module.css'
import {
  CopyableText,
  LastDelivery,
  openWebhook,
  getWebhookUrl,
  useWebhook,
  useWebhookDisabledReason,
} from './WebhookDialog.tsx'

export function WebhookPanel({ app }: { readonly app: App }) {
  const target = { connectionId: useConnectionId(), repository: app.source.url }
  const { data: webhook, error, refetch } = useWebhook(target)
  const blocked = useWebhookDisabledReason()
  if (!useHasServers() && !webhook?.isServed) return null
  return (
    <Panel
      title="Webhook"
      count={webhook?.isOn === false ? 'off' : undefined}
      action={
        <DisabledReason reason={blocked}>
          <Button
            size="xs"
            variant="default"
            aria-label="Set up the webhook"
            onClick={() => openWebhook(target)}
          >
            Set up…
          </Button>
        </DisabledReason>
      }
    >
      {error !== null && <ErrorNotice error={errorData(error)} onRetry={() => void refetch()} />}
      {webhook === undefined ? (
        error === null && <LoadingRows label="Loading webhook settings" rows={1} />
      ) : webhook.isOn ? (
        <>
          <CopyableText text={getWebhookUrl(webhook)} label="Copy webhook URL" />
          <LastDelivery webhook={webhook} />
        </>
      ) : (
        <p className={classes.faint}>
          A webhook lets GitHub, GitLab or Gitea report new commits immediately.
          {!webhook.isServed &&
            ' The desktop app cannot receive webhooks. Set up the webhook in the web interface of an always-on host.'}
        </p>
      )}
    </Panel>
  )
}
