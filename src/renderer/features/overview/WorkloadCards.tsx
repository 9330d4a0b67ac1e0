import { memo } from 'react'
import { Link } from 'react-router'
import type { ClusterSnapshot } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { formatPlural } from '#ui/format.ts'
import { useProblems } from '../problems/useProblems.ts'
import { useStableList } from '../problems/useStableList.ts'
import classes from './Overview.module.css'
import { Section } from './Section.tsx'
import { WorkloadCard } from './WorkloadCard.tsx'
import { findSeverity, groupWorkloads, pickWorkloads } from './workloads.ts'

const MAX_CARDS = 6

export const WorkloadCards = memo(function Cards({ state }: { readonly state: ClusterSnapshot }) {
  const { connection, services } = state
  const { severities } = useProblems()
  const all = groupWorkloads(services)
  const picked = pickWorkloads(all, severities, MAX_CARDS)
  const { items, handlers } = useStableList(picked, ({ id }) => id)
  if (all.length === 0) return null
  const stackCount = all.filter(({ kind }) => kind === 'stack').length
  return (
    <Section
      title={all.every(({ kind }) => kind === 'service') ? 'Services' : 'Stacks and apps'}
      actions={
        <>
          {stackCount > 0 && <Link to={address.stacks(connection.id)}>{formatAll(stackCount, 'stack')}</Link>}
          {stackCount < all.length && (
            <Link to={address.services(connection.id)}>{formatAll(services.length, 'service')}</Link>
          )}
        </>
      }
    >
      <ul className={classes.workloads} {...handlers}>
        {items.map((workload) => (
          <WorkloadCard
            key={workload.id}
            workload={workload}
            state={state}
            severity={findSeverity(workload, severities)}
          />
        ))}
      </ul>
    </Section>
  )
})

const formatAll = (count: number, noun: string): string =>
  `${count > 2 ? 'All ' : ''}${formatPlural(count, noun)}`
