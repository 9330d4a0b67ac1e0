// Shows the current cluster's name, address and connection status.
import { shallowEqual } from '@mantine/hooks'
import { useClusterSelect } from '../../api/cluster.ts'
import { detourWords } from '../connections/viaWords.ts'
import { AlertsBell } from '../alerts/AlertsBell.tsx'
import { DemoMark, ReadOnlyMark, StacksMark } from './ClusterMarks.tsx'
import { ClusterSwitcher } from './ClusterSwitcher.tsx'
import { HistoryButtons } from './HistoryButtons.tsx'
import { LinkStatus } from './LinkStatus.tsx'
import { SearchButton } from './SearchButton.tsx'
import classes from './Header.module.css'

export function ClusterHeader() {
  const { connection, version, detour } = useClusterSelect(
    ({ connection, link, info }) => ({
      connection,
      version: link.state === 'connected' ? link.engineVersion : (info?.engineVersion ?? null),
      detour: link.state === 'connected' ? detourWords(link.via) : null,
    }),
    shallowEqual,
  )
  const way = `${connection.address}${version === null ? '' : ` · Engine ${version}`}${detour === null ? '' : ` · ${detour}`}`
  return (
    <header className={classes.header}>
      <ClusterSwitcher />
      <HistoryButtons />
      <LinkStatus />
      {connection.demo && <DemoMark />}
      {connection.readOnly && <ReadOnlyMark role={connection.role} />}
      <StacksMark stacks={connection.stacks} />
      <span className={classes.address} title={way}>
        {way}
      </span>
      <span className={classes.space} />
      <SearchButton words="Search or run a command" />
      <AlertsBell />
    </header>
  )
}
