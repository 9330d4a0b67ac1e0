// Lists app templates, with the selected template's form in a side pane.
import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import { useSearchParams } from 'react-router'
import type { TemplateEntry } from '../../../../shared/model/apps/template.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { useConnectionId } from '../../../api/clusterHooks.ts'
import { templatesQuery } from '../../../api/queries.ts'
import { Dash } from '../../../ui/Dash.tsx'
import { ListPage } from '../../../ui/page/ListPage.tsx'
import type { Column, Facet } from '../../../ui/table/column.ts'
import { getCatalogName, openCatalogs } from './CatalogsDialog.tsx'
import { templateKey, type TemplateForm } from './templateForm.ts'
import { TemplatePane } from './TemplatePane.tsx'
import classes from './Templates.module.css'

interface Row extends TemplateEntry {
  /** Popularity rank; 0 is the most popular. */
  readonly rank: number
}

const nameOf = (row: Row): string => row.name
const byPopularity = { column: 'use', descending: false } as const
/** With more categories than this, the toolbar shows a menu instead of buttons. */
const MAX_CATEGORY_BUTTONS = 8

export function TemplatesPage() {
  const connectionId = useConnectionId()
  const { data, error, refetch } = useQuery(templatesQuery(useClient()))
  const [search, setSearch] = useSearchParams()
  // Each template has its own form values, so that no input is lost when the user switches templates.
  const [forms, setForms] = useState<Readonly<Record<string, TemplateForm>>>({})
  const rows = useMemo(() => (data?.templates ?? []).map((each, rank): Row => ({ ...each, rank })), [data])
  const selectedKey = search.get('template')
  const [linkedKey] = useState(selectedKey)
  const selected = rows.find((row) => templateKey(row) === selectedKey)
  const isNarrow = selected !== undefined
  const facets = useMemo(() => getFacets(rows, isNarrow), [rows, isNarrow])
  const select = (key: string | null) =>
    setSearch(
      (before) => {
        if (key === null) before.delete('template')
        else before.set('template', key)
        return before
      },
      { replace: true },
    )
  return (
    <div
      className={classes.page}
      data-fill
      onKeyDown={(event) => {
        if (event.key === 'Escape' && !event.defaultPrevented) select(null)
      }}
    >
      <ListPage
        title="Templates"
        rows={rows}
        columns={columns}
        facets={facets}
        rowId={templateKey}
        rowName={nameOf}
        defaultSort={byPopularity}
        isTall
        onOpen={(row) => select(templateKey(row))}
        current={selectedKey}

        errorTitle="The templates could not be read."
        error={error}
        onRetry={() => void refetch()}
        loading={data === undefined ? 'Reading the templates' : null}
        empty={null}
        create={
          <Button variant="default" onClick={() => openCatalogs()}>
            Catalogs…
          </Button>
        }
      />
      {selected !== undefined && selectedKey !== null && (
        <TemplatePane
          key={`${connectionId} ${selectedKey}`}
          template={selected}
          form={forms[selectedKey]}
          autoFocus={selectedKey === linkedKey}
          onForm={(form) => setForms((before) => ({ ...before, [selectedKey]: form }))}
          onClose={() => select(null)}
        />
      )}
    </div>
  )
}

/** @param isNarrow true if the side pane is open. The toolbar is then too narrow for category buttons. */
const getFacets = (rows: readonly Row[], isNarrow: boolean): readonly Facet<Row>[] => {
  const categories = [...new Set(rows.map(({ category }) => category))]
  return [
    {
      id: 'category',
      label: 'Category',
      kind: isNarrow || categories.length > MAX_CATEGORY_BUTTONS ? 'menu' : 'joined',
      of: ({ category }) => category,
      isSearched: true,
      order: categories.length > MAX_CATEGORY_BUTTONS ? [] : categories,
    },
    ...(rows.some(({ catalogue }) => catalogue !== '')
      ? [
          {
            id: 'catalogue',
            label: 'Catalog',
            kind: 'menu' as const,
            of: ({ catalogue }: Row) => (catalogue === '' ? 'Swarmdeck' : getCatalogName(catalogue)),
          },
        ]
      : []),
  ]
}

const columns: readonly Column<Row>[] = [
  {
    id: 'program',
    label: 'App',
    width: 220,
    grow: true,
    hideable: false,
    sortBy: ({ name }) => name,
    text: ({ sentence }) => sentence,
    cell: ({ name, sentence }) => (
      <span className={classes.program}>
        <b>{name}</b>
        <span title={sentence}>{sentence}</span>
      </span>
    ),
  },
  {
    id: 'category',
    label: 'Category',
    width: 112,
    priority: 1,
    sortBy: ({ category }) => category,
    cell: ({ category }) => category,
  },
  {
    id: 'version',
    label: 'Version',
    width: 90,
    priority: 4,
    cell: ({ version }) => version || <Dash label="not specified" />,
  },
  {
    id: 'memory',
    label: 'Memory',
    width: 84,
    align: 'right',
    priority: 3,
    cell: ({ memory }) => memory || <Dash label="not specified" />,
  },
  {
    id: 'storage',
    label: 'Storage',
    width: 124,
    align: 'right',
    priority: 2,
    cell: ({ storage }) => storage || <Dash label="not specified" />,
  },
  {
    id: 'domain',
    label: 'Domain',
    width: 84,
    priority: 2,
    cell: ({ site }) => site?.domain ?? <Dash label="none" />,
  },
  {
    id: 'use',
    label: 'Popularity',
    width: 0,
    hidden: true,
    hideable: false,
    sortBy: ({ rank }) => rank,
    cell: () => null,
  },
]
