// Shows the status and certificate of one app address, with a hint if something is wrong.
import { ActionIcon, Tooltip } from '@mantine/core'
import { IconRefresh } from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import type { SiteCheck } from '#shared/model/apps/app.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { siteQuery } from '#api/queries.ts'
import { CopyButton } from '#ui/CopyButton.tsx'
import { formatAge } from '#ui/format.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { useNowSelector } from '#ui/useNow.ts'
import classes from './Apps.module.css'
import { SiteLink } from '../siteChecks/SiteLink.tsx'

interface SiteStateProps {
  readonly app: string
  /** The domain to check. If null, the app's published port is checked instead. */
  readonly domain: string | null
  readonly url: string
  /** Whether the app has a running task. */
  readonly isRunning: boolean
}

export function SiteState({ app, domain, url, isRunning }: SiteStateProps) {
  const { data, error, isFetching, refetch } = useQuery(
    siteQuery(useClient(), useConnectionId(), app, domain, isRunning),
  )
  const certificate = useNowSelector((now) =>
    data?.certificate ? describeCertificate(data.certificate, now) : '',
  )
  return (
    <div className={classes.site} aria-live="polite">
      <div className={classes.siteHead}>
        <StatusGlyph status={data === undefined ? (error === null ? 'busy' : 'idle') : data.status} />
        <SiteLink url={url} />
        <Tooltip label="Check again">
          <ActionIcon
            size="xs"
            loading={isFetching}
            aria-label={`Check ${url}`}
            onClick={() => void refetch()}
          >
            <IconRefresh size={13} stroke={1.6} aria-hidden />
          </ActionIcon>
        </Tooltip>
      </div>
      {error !== null && <p className={classes.faint}>{errorData(error).message}</p>}
      {data !== undefined && (
        <>
          {data.status !== 'ok' && <p>{data.text}</p>}
          {certificate !== '' && <p className={classes.faint}>{certificate}</p>}
          {data.hint !== '' && <p className={classes.faint}>{data.hint}</p>}
          {data.record !== null && (
            <p className={classes.record}>
              <code>{data.record}</code>
              <CopyButton text={data.record} label="Copy DNS record" />
            </p>
          )}
        </>
      )}
    </div>
  )
}

/** Summarizes a certificate's issuer, the time until it expires and the time until it is renewed. */
export function describeCertificate(
  { issuer, staging, validTo, renewsAt }: NonNullable<SiteCheck['certificate']>,
  now: number,
): string {
  const formatTimeUntil = (iso: string): string => formatAge(new Date(now).toISOString(), Date.parse(iso))
  if (Date.parse(validTo) < now) return `${issuer}, expired`
  const renewal = Date.parse(renewsAt) < now ? 'renewal is due' : `renews in ${formatTimeUntil(renewsAt)}`
  return `${issuer}${staging ? ' (staging)' : ''}, valid ${formatTimeUntil(validTo)}, ${renewal}`
}
