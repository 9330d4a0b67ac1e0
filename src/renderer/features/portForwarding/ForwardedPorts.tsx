// Lists the forwarded ports in the bottom bar.
import { ActionIcon } from '@mantine/core'
import { IconPlugConnected, IconX } from '@tabler/icons-react'
import { useEffect, useState } from 'react'
import type { PortForward } from '#shared/model/containers/portForward.ts'
import { useApi } from '#api/ApiProvider.tsx'
import { keepStreamOpen } from '#api/keepStreamOpen.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import { localAddress } from './localAddress.ts'
import classes from './Forwards.module.css'

export function ForwardedPorts() {
  const { client, transportStatus } = useApi()
  const [forwards, setForwards] = useState<readonly PortForward[]>([])
  useEffect(
    () =>
      keepStreamOpen({
        transportStatus,
        open: (signal) => client.forwards.watch(undefined, { signal }),
        onItem: setForwards,
      }),
    [client, transportStatus],
  )
  if (forwards.length === 0) return null
  return (
    <section className={classes.bar} aria-label="Forwarded ports">
      <span className={classes.title}>
        <IconPlugConnected size={16} stroke={1.6} aria-hidden />
        Forwarded ports
      </span>
      <ul className={classes.list}>
        {forwards.map((forward) => (
          <li key={forward.id} className={classes.item}>
            <StatusGlyph
              status={forward.error === null ? 'ok' : 'bad'}
              size={14}
              label={forward.error?.message ?? 'Open'}
            />
            <span title={forward.error?.message}>
              {forward.name}, port {forward.port}
            </span>
            <a href={localAddress(forward)} target="_blank" rel="noreferrer">
              127.0.0.1:{forward.localPort}
            </a>
            <ActionIcon
              size="xs"
              aria-label={`Close port ${forward.port} of ${forward.name}`}
              onClick={() => void client.forwards.close({ id: forward.id }).catch(notifyError)}
            >
              <IconX size={13} stroke={1.8} aria-hidden />
            </ActionIcon>
          </li>
        ))}
      </ul>
    </section>
  )
}
