import type { Consequence } from '../../../shared/model/operation.ts'
import { findServiceExposures, type ExposedService } from '../../../shared/services/serviceExposure.ts'
import { consequence } from '../../core/actions/consequence.ts'

/** The serious exposure findings that the new or changed service would have. */
export const describeExposure = (service: ExposedService): Consequence[] =>
  findServiceExposures(service)
    .filter(({ serious }) => serious)
    .map(({ title, reason, fix }) => consequence('warn', `${title}.`, `${reason} ${fix}`))
