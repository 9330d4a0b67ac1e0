import { useCallback, useEffect, useMemo, useState } from 'react'
import type { Client } from '#shared/contract/index.ts'
import type { ImageInventory, NewerTag } from '#shared/model/containers/image.ts'
import { useApi, useClient } from '#api/ApiProvider.tsx'
import { waitForTransport } from '#api/keepStreamOpen.ts'
import type { LiveValue } from '#api/liveValue.ts'
import { useNodeScan, type NodeScan } from '#api/useNodeScan.ts'
import type { TransportStatus } from '#api/transportStatus.ts'
import { getImagesToCheck } from './imageLabels.ts'

/** Refresh rarely, because Docker recalculates disk usage on every request. */
const REFRESH_INTERVAL_MS = 5 * 60_000

/** If `sizes` is true, volume sizes are measured too. Measuring is slow, so automatic refresh is turned off. */
export function useImages(connectionId: string, sizes = false): NodeScan<ImageInventory> {
  const read = useCallback(
    (client: Client, signal: AbortSignal) => client.images.read({ connectionId, sizes }, { signal }),
    [connectionId, sizes],
  )
  return useNodeScan({
    connectionId,
    read,
    changedBy: 'image.',
    intervalMs: sizes ? null : REFRESH_INTERVAL_MS,
  })
}

/**
 * Looks up newer tags once all nodes have responded, and returns them by image name. The main process
 * caches the results for a day.
 */
export function useNewerTags(
  connectionId: string,
  reading: ImageInventory | null,
): ReadonlyMap<string, NewerTag> {
  const client = useClient()
  const { transportStatus } = useApi()
  const [newerTags, setFound] = useState<readonly NewerTag[]>([])
  const images = reading?.ended === true ? getImagesToCheck(reading.images).join('\n') : ''
  useEffect(() => {
    if (images === '') return undefined
    const controller = new AbortController()
    const request = { connectionId, images: images.split('\n') }
    const open = (): AsyncIterable<NewerTag[]> => client.images.newer(request, { signal: controller.signal })
    // If the lookup fails, the "Newer version" column shows dashes until the next lookup.
    streamNewerTags(transportStatus, open, setFound, controller.signal).catch(() => {})
    return () => controller.abort()
  }, [client, transportStatus, connectionId, images])
  return useMemo(() => new Map(newerTags.map((each) => [each.image, each])), [newerTags])
}

async function streamNewerTags(
  transportStatus: LiveValue<TransportStatus>,
  open: () => AsyncIterable<NewerTag[]>,
  onResult: (newerTags: NewerTag[]) => void,
  signal: AbortSignal,
): Promise<void> {
  await waitForTransport(transportStatus, signal)
  if (signal.aborted) return
  for await (const newerTags of open()) if (!signal.aborted) onResult(newerTags)
}
