// Warns if the connected manager advertises an IP address that the host no longer has, and shows how to
// fix this.
import type { LostAddress } from '#shared/model/swarm/swarm.ts'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import { CommandLine } from '#ui/CommandLine.tsx'

export function StaleAddressNotice({ stale: { name, old, now, commands } }: { readonly stale: LostAddress }) {
  return (
    <AttentionNotice tone="warn" title={`${name} still advertises its old address, ${old}`}>
      <p>
        Other nodes appear down because they still try to connect to that address. New nodes cannot join. Give{' '}
        {name} the address {old} again, or update the swarm to use {now}. If you update the swarm, the other
        nodes must leave and rejoin.
      </p>
      {commands.length === 0 ? (
        <p>To update the swarm, first turn autolock off. You can turn it on again afterward.</p>
      ) : (
        <CommandLine commands={commands} label="Commands to update the address" />
      )}
    </AttentionNotice>
  )
}
