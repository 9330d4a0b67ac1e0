// A read-only, grouped view of a service's spec.
import { useQuery } from '@tanstack/react-query'
import type { Service } from '#shared/model/swarm/service.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useCluster } from '#api/clusterHooks.ts'
import { serviceInspectQuery } from '#api/queries.ts'
import { DescriptionList } from '#ui/DescriptionList.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { LoadError } from '#ui/page/Page.tsx'
import { ServiceMounts } from './ServiceMounts.tsx'
import { settingGroups } from './settingGroups.ts'
import classes from './ServicePage.module.css'

export interface ServiceSettingsProps {
  readonly connectionId: string
  readonly service: Service
}

export function ServiceSettings({ connectionId, service }: ServiceSettingsProps) {
  const query = useQuery(serviceInspectQuery(useClient(), connectionId, service.id))
  const { networks } = useCluster()
  if (query.error !== null) {
    return (
      <LoadError
        error={query.error}
        errorTitle={`Could not load the settings for ${service.name}.`}
        onRetry={() => void query.refetch()}
      />
    )
  }
  if (query.data === undefined) return <LoadingRows label="Loading settings" rows={6} />
  const nameOfNetwork = (target: string): string =>
    networks.find((each) => each.id === target)?.name ?? target
  return (
    <div className={classes.scroll} tabIndex={0} role="region" aria-label="Settings">
      <div className={classes.groups}>
        <ServiceMounts connectionId={connectionId} service={service.name} raw={query.data} />
        {settingGroups(query.data, nameOfNetwork).map((group) => (
          <section key={group.title} className={classes.group}>
            <h2>{group.title}</h2>
            <DescriptionList
              facts={group.settings.map((setting) => ({
                label: setting.label,
                value:
                  typeof setting.value === 'string' ? (
                    setting.value
                  ) : (
                    <ul className={classes.values}>
                      {setting.value.map((line) => (
                        <li key={line} className={classes.mono}>
                          {line}
                        </li>
                      ))}
                    </ul>
                  ),
              }))}
            />
          </section>
        ))}
      </div>
    </div>
  )
}
