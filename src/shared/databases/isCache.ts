import type { Service } from '../model/swarm/service.ts'
import { isMarked } from '../storage/classifyMount.ts'

export const isCache = ({ database, labels }: Service): boolean =>
  database?.kind === 'redis' &&
  // A mount that misses the data folder shows that the data was meant to last.
  ((database.mount ?? database.hiddenMount) === null || isMarked(labels, 'disposable', database.mountAt))
