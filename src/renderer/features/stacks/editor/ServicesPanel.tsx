// Lists the services of a Compose project in the terms of its own files.
import { describeContext, readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { StackCheck, StackSource } from '#shared/model/swarm/stack.ts'
import { joinNames } from '#shared/text/strings.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { SimpleTable } from '#ui/table/SimpleTable.tsx'

interface ServicesPanelProps {
  readonly source: StackSource
  /** Undefined until the files are checked. */
  readonly services: StackCheck['services'] | undefined
}

export function ServicesPanel({ source, services }: ServicesPanelProps) {
  const builds = readProjectRecord(source)?.builds
  const describe = ({ name, image, runsOnce, after = [], ports = [] }: StackCheck['services'][number]) => {
    const context = builds?.[name]?.context
    return [
      context === undefined ? image : `built from ${describeContext(context)}`,
      runsOnce && 'runs once',
      after.length > 0 && `waits for ${joinNames(after)}`,
      ports.length > 0 && `publishes ${joinNames(ports.map(String))}`,
    ]
      .filter(Boolean)
      .join(', ')
  }
  return (
    <Panel title="Services" count={services?.length} flush>
      {services === undefined ? (
        <LoadingRows label="Reading the services" rows={3} />
      ) : (
        <SimpleTable
          rows={services}
          rowId={({ name }) => name}
          overflow="break"
          muted
          empty="The project has no services to deploy."
          columns={[{ isRowHeader: true, width: '25%', render: ({ name }) => name }, { render: describe }]}
        />
      )}
    </Panel>
  )
}
