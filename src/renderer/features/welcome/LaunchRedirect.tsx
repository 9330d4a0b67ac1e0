// Opens the last cluster at launch. Opens the start page instead if that cluster was removed, or if a setup
// was interrupted.
import { Button } from '@mantine/core'
import { notifications } from '@mantine/notifications'
import { useQuery } from '@tanstack/react-query'
import { useEffect, useEffectEvent } from 'react'
import { useNavigate, useNavigation, useParams } from 'react-router'
import type { SetupSummary } from '#shared/model/setup/setup.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnections } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { setupsQuery } from '../setup/SetupList.tsx'
import { hasListedDrafts } from './DraftList.tsx'
import classes from './WelcomePage.module.css'

const DRAFT_NOTICE_MS = 10_000

export function LaunchRedirect() {
  const { lastCluster = '' } = useParams()
  const client = useClient()
  const navigate = useNavigate()
  const { list, error } = useConnections()
  const { data: setups = [], isPending } = useQuery({ ...setupsQuery(client), retry: false })
  // A redirect would cancel the navigation to a page whose code is still loading.
  const isLeaving = useNavigation().state !== 'idle'
  const isReady = (list !== null || error !== null) && !isPending && !isLeaving

  const redirect = useEffectEvent(async () => {
    const ids = (list ?? []).map(({ connection }) => connection.id)
    const opensCluster = ids.includes(lastCluster) && !setups.some(isUnfinished)
    await navigate(opensCluster ? address.overview(lastCluster) : address.welcome, { replace: true })
    if (!opensCluster) return
    const hasDrafts =
      setups.some(({ state, machines }) => state === 'draft' && machines > 0) ||
      (await Promise.all(ids.map((id) => hasListedDrafts(client, id)))).includes(true)
    if (hasDrafts) notifyDrafts(() => void navigate(address.welcome))
  })
  useEffect(() => {
    if (isReady) void redirect()
  }, [isReady])
  return (
    <div className={classes.loading}>
      <LoadingRows label="Loading your clusters" />
    </div>
  )
}

const isUnfinished = ({ state }: SetupSummary): boolean => state === 'stopped' || state === 'running'

function notifyDrafts(onShow: () => void): void {
  const id = 'drafts'
  const show = () => {
    notifications.hide(id)
    onShow()
  }
  notifications.show({
    id,
    title: 'You have unfinished work',
    message: (
      <Button size="xs" variant="default" onClick={show}>
        Show drafts
      </Button>
    ),
    autoClose: DRAFT_NOTICE_MS,
  })
}
