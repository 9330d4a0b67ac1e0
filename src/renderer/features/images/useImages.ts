import { useCallback, useEffect, useMemo, useState } from 'react'
import type { Client } from '../../../shared/contract/index.ts'
import type { ImagesReading, NewerTag } from '../../../shared/model/image.ts'
import { useApi, useClient } from '../../api/ApiProvider.tsx'
import { wireOpen } from '../../api/followStream.ts'
import type { LiveValue } from '../../api/liveValue.ts'
import { useReading, type Reading } from '../../api/useReading.ts'
import type { WireStatus } from '../../api/wireStatus.ts'
import { lookedUp } from './imageWords.ts'

/** Long, because Docker recalculates disk usage on every request. */
const everyMs = 5 * 60_000

/** @param sizes also measure volumes. This is slow, so it turns off automatic refresh. */
export function useImages(connectionId: string, sizes = false): Reading<ImagesReading> {
  const read = useCallback(
    (client: Client, signal: AbortSignal) => client.images.read({ connectionId, sizes }, { signal }),
    [connectionId, sizes],
  )
  return useReading({ connectionId, read, changedBy: 'image.', everyMs: sizes ? null : everyMs })
}

/** By image name. Starts after all nodes have responded. The main process caches the results for a day. */
export function useNewerTags(
  connectionId: string,
  reading: ImagesReading | null,
): ReadonlyMap<string, NewerTag> {
  const client = useClient()
  const { wire } = useApi()
  const [found, setFound] = useState<readonly NewerTag[]>([])
  const images = reading?.ended === true ? lookedUp(reading.images).join('\n') : ''
  useEffect(() => {
    if (images === '') return undefined
    const stop = new AbortController()
    const wanted = { connectionId, images: images.split('\n') }
    const open = (): AsyncIterable<NewerTag[]> => client.images.newer(wanted, { signal: stop.signal })
    // On failure, the column keeps showing dashes until the next lookup.
    lookUp(wire, open, setFound, stop.signal).catch(() => {})
    return () => stop.abort()
  }, [client, wire, connectionId, images])
  return useMemo(() => new Map(found.map((each) => [each.image, each])), [found])
}

async function lookUp(
  wire: LiveValue<WireStatus>,
  open: () => AsyncIterable<NewerTag[]>,
  see: (found: NewerTag[]) => void,
  signal: AbortSignal,
): Promise<void> {
  await wireOpen(wire, signal)
  if (signal.aborted) return
  for await (const found of open()) if (!signal.aborted) see(found)
}
