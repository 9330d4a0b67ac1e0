import { IconFileText, IconKey } from '@tabler/icons-react'
import type { SwarmObject } from '#shared/model/swarm/secretOrConfig.ts'
import { address } from '#api/pageUrls.ts'
import { Dash } from '#ui/Dash.tsx'
import { formatBytes } from '#ui/format.ts'
import { ObjectName } from '#ui/ObjectName.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import type { Column } from '#ui/table/column.ts'
import { RowLink } from '#ui/table/RowLink.tsx'
import typography from '#ui/typography.module.css'
import { isUsed, servicesOf, formatVersion, type ObjectRow } from './secretAndConfigRows.ts'
import classes from './Secrets.module.css'
import { createStackColumn } from '#ui/table/stackColumn.tsx'

export const addressOf = (connectionId: string, { kind, name }: SwarmObject): string =>
  kind === 'secret' ? address.secret(connectionId, name) : address.config(connectionId, name)

export function objectColumns(connectionId: string): readonly Column<ObjectRow>[] {
  return [
    {
      id: 'name',
      label: 'Name',
      width: 240,
      characters: ({ object }) => object.name.length,
      hideable: false,
      sortBy: ({ object }) => `${object.base} ${String(1_000_000 - object.version)}`,
      text: ({ object }) => `${object.id} ${formatLabels(object).join(' ')}`,
      cell: ({ object }) => (
        <RowLink to={addressOf(connectionId, object)} title={object.id}>
          <ObjectName name={object.base} stack={object.stack} />
          <span className={typography.faint}>{object.name.slice(object.base.length)}</span>
        </RowLink>
      ),
    },
    {
      id: 'kind',
      label: 'Kind',
      width: 84,
      sortBy: ({ object }) => object.kind,
      cell: ({ object }) => (
        <span className={classes.kind}>
          {object.kind === 'secret' ? (
            <IconKey size={14} stroke={1.6} aria-hidden />
          ) : (
            <IconFileText size={14} stroke={1.6} aria-hidden />
          )}
          {object.kind}
        </span>
      ),
    },
    {
      id: 'services',
      label: 'Used by',
      width: 240,
      characters: ({ object }) => servicesOf(object).join(', ').length,
      sortBy: ({ object }) => servicesOf(object).length,
      text: ({ object }) => servicesOf(object).join(' '),
      cell: ({ object }) =>
        isUsed(object) ? (
          <span title={servicesOf(object).join('\n')}>
            {servicesOf(object).map((name, index) => (
              <span key={name}>
                {index > 0 && ', '}
                <RowLink to={address.service(connectionId, name)} className="quiet">
                  {name}
                </RowLink>
              </span>
            ))}
          </span>
        ) : (
          <Dash label="no service" />
        ),
    },
    {
      id: 'version',
      label: 'Version',
      width: 116,
      priority: 1,
      sortBy: (row) => row.versions.length,
      cell: (row) => formatVersion(row) ?? <Dash label="the only version" />,
    },
    {
      id: 'size',
      label: 'Size',
      width: 80,
      align: 'right',
      priority: 2,
      sortBy: ({ object }) => object.bytes,
      cell: ({ object }) => (object.bytes === null ? <Dash label="unknown" /> : formatBytes(object.bytes)),
    },
    {
      id: 'keeps',
      label: 'Driver',
      width: 110,
      priority: 5,
      hidden: true,
      sortBy: ({ object }) => object.driver ?? object.templating,
      cell: ({ object }) =>
        [object.driver, object.templating].filter(Boolean).join(', ') || <Dash label="built-in" />,
    },
    {
      id: 'labels',
      label: 'Labels',
      width: 180,
      priority: 5,
      hidden: true,
      cell: ({ object }) => formatLabels(object).join(', ') || <Dash label="no labels" />,
    },
    createStackColumn(connectionId, ({ object }) => object.stack, { width: 120, priority: 3 }),
    {
      id: 'created',
      label: 'Created',
      width: 84,
      align: 'right',
      priority: 4,
      sortBy: ({ object }) => -Date.parse(object.createdAt),
      cell: ({ object }) => <RelativeTime at={object.createdAt} />,
    },
  ]
}

export const formatLabels = ({ labels }: SwarmObject): readonly string[] =>
  Object.entries(labels).map(([key, value]) => (value === '' ? key : `${key}=${value}`))
