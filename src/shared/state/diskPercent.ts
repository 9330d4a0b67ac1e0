// A disk is full if either its bytes or its inodes are used up.
import type { NodeMetrics } from '../model/metrics.ts'

type Disk = Pick<NodeMetrics, 'diskUsed' | 'diskTotal' | 'inodePercent'>

const getBytePercent = ({ diskUsed, diskTotal }: Disk): number | null =>
  diskUsed === null || !diskTotal ? null : (100 * diskUsed) / diskTotal

/** The margin is for XFS, which also reports no free inodes when its bytes run out. */
export const isLimitedByInodes = (disk: Disk): boolean =>
  (disk.inodePercent ?? 0) > (getBytePercent(disk) ?? 100) + 1

/** Null if the disk was not measured. */
export function getDiskPercent(disk: Disk): number | null {
  const bytePercent = getBytePercent(disk)
  return bytePercent === null ? null : Math.max(bytePercent, disk.inodePercent ?? 0)
}

/** Both readings may be of the same disk, a moment apart. Docker's disk then wins, because Swarmdeck can free it. */
export function selectFullerDisk(
  node: Pick<NodeMetrics, keyof Disk | 'diskPath' | 'dataDisk'>,
): NonNullable<NodeMetrics['dataDisk']> {
  const { dataDisk = node } = node
  return (getDiskPercent(dataDisk) ?? 0) > (getDiskPercent(node) ?? 100) + 0.5 ? dataDisk : node
}
