// Lists the URLs that Swarmdeck monitors in a cluster, with a switch that turns monitoring on or off.
import { Stack, Switch } from '@mantine/core'
import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { CHECK_LABEL } from '#shared/network/siteCheckUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { siteSettingsQuery, sitesQuery } from '#api/queries.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { SiteList } from './SiteList.tsx'
import classes from './Sites.module.css'
import { useSites } from './useSites.ts'

export function SiteChecksPanel() {
  const client = useClient()
  const cache = useQueryClient()
  const { id: connectionId, role = 'admin' } = useClusterSelect((state) => state.connection)
  const sites = useSites(useClusterSelect((state) => state.services))
  const settings = useQuery(siteSettingsQuery(client, connectionId))
  const save = useMutation({
    mutationFn: (enabled: boolean) => client.sites.configure({ connectionId, enabled }),
    onSuccess: () => cache.invalidateQueries({ queryKey: sitesQuery(client, connectionId).queryKey }),
  })
  const error = save.error ?? settings.error
  return (
    <Panel
      title="Site checks"
      count={sites.length || undefined}
      action={
        <Switch
          label="Check every minute"
          checked={settings.data?.enabled ?? false}
          disabled={role !== 'admin' || settings.data === undefined}
          onChange={(event) => save.mutate(event.currentTarget.checked)}
        />
      }
    >
      <Stack gap="xs">
        {error !== null && <ErrorNotice error={errorData(error)} />}
        {sites.length > 0 && <SiteList sites={sites} />}
        <p className={classes.note}>
          Swarmdeck checks every domain that Traefik routes, and the URLs in a service’s{' '}
          <code>{CHECK_LABEL}</code> label. To exclude a service, set that label to <code>false</code>.
        </p>
      </Stack>
    </Panel>
  )
}
