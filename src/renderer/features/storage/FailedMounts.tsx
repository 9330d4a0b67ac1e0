// Lists failed mounts with an explanation and Docker's original error.
import { Link } from 'react-router'
import type { VolumeFailure } from '#shared/model/data/volume.ts'
import { address } from '#api/pageUrls.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import classes from './Storage.module.css'

export interface FailedMountsProps {
  readonly connectionId: string
  /** If the list covers several volumes, set `volume` on each failure to show which volume failed. */
  readonly failures: ReadonlyArray<VolumeFailure & { readonly volume?: string }>
}

export function FailedMounts({ connectionId, failures }: FailedMountsProps) {
  if (failures.length === 0) return null
  return (
    <Panel title="Failed mounts" count={failures.length}>
      <ul className={classes.failures}>
        {failures.map(({ service, hostname, at, plain, engine, volume }) => (
          <li key={`${volume ?? ''} ${service} ${hostname ?? ''} ${at}`}>
            <StatusGlyph status="bad" size={14} />
            <div>
              <b>{plain}.</b>{' '}
              {volume !== undefined && (
                <>
                  <Link to={address.volume(connectionId, volume)}>{volume}</Link> in{' '}
                </>
              )}
              <Link to={address.service(connectionId, service)}>{service}</Link>
              {hostname !== null && ` on ${hostname}`}, <RelativeTime at={at} suffix="ago" />
              <span className={classes.engine}>{engine}</span>
            </div>
          </li>
        ))}
      </ul>
    </Panel>
  )
}
