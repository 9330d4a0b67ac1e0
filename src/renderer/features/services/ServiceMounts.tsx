import { Button } from '@mantine/core'
import { Link } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { MountDialog } from '../storage/MountDialog.tsx'
import { serviceSpecRecord } from '#api/serviceSpecSchema.ts'
import { findBrowsableMounts } from './browsableMounts.ts'
import classes from './ServicePage.module.css'

export interface ServiceMountsProps {
  readonly connectionId: string
  /** The service name. */
  readonly service: string
  /** The response of `services.inspect`. */
  readonly raw: unknown
}

export function ServiceMounts({ connectionId, service, raw }: ServiceMountsProps) {
  const act = useActionDialog()
  const blocked = useDisabledReason()
  const cannotMount = useDisabledReason('cluster')
  const mounts = serviceSpecRecord.parse(raw).Spec?.TaskTemplate?.ContainerSpec?.Mounts ?? []
  const browsable = new Set(findBrowsableMounts(raw).map(({ target }) => target))
  const add = () =>
    openDialog(`Mount a volume in ${service}`, (control) => (
      <MountDialog connectionId={connectionId} service={service} control={control} />
    ))
  return (
    <section className={classes.group} aria-label="Mounts">
      <h2>Mounts</h2>
      {mounts.length === 0 && (
        <p className={classes.faint}>
          No mounts. Any data in a container is lost when the container is removed.
        </p>
      )}
      <ul className={classes.mounts}>
        {mounts.map(({ Type, Source, Target, ReadOnly }) => {
          const target = Target ?? ''
          const isVolume = (Type ?? 'volume') === 'volume'
          return (
            <li key={target}>
              <span className={classes.mono}>
                {target}
                <span className={classes.faint}>
                  {isVolume && Source ? (
                    <Link to={address.volume(connectionId, Source)}>{Source}</Link>
                  ) : (
                    (Source ?? '')
                  )}
                  {` ${formatMountType(Type, Source)}${ReadOnly === true ? ', read-only' : ''}`}
                </span>
              </span>
              {browsable.has(target) && (
                <Button
                  component={Link}
                  to={address.serviceFiles(connectionId, service, target)}
                  size="xs"
                  variant="default"
                  aria-label={`Files in ${target}`}
                >
                  Files
                </Button>
              )}
              <DisabledReason reason={blocked}>
                <Button
                  size="xs"
                  variant="default"
                  aria-label={`Unmount ${target}`}
                  onClick={() => act({ kind: 'volume.unmount', service, target })}
                >
                  Unmount…
                </Button>
              </DisabledReason>
            </li>
          )
        })}
      </ul>
      <DisabledReason reason={cannotMount}>
        <Button size="xs" variant="default" onClick={add}>
          Mount a volume…
        </Button>
      </DisabledReason>
    </section>
  )
}

function formatMountType(type: string | null | undefined, source: string | null | undefined): string {
  if (type === 'bind') return 'bind mount'
  if (type === 'tmpfs') return 'tmpfs (in memory)'
  return (type ?? 'volume') === 'volume' ? (source ? 'volume' : 'anonymous volume') : (type ?? '')
}
