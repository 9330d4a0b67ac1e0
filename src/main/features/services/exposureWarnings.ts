import type { Consequence } from '../../../shared/model/operation.ts'
import { findServiceExposures, type ExposedService } from '../../../shared/services/serviceExposure.ts'
import { consequence } from '../../core/actions/previewText.ts'

/** Returns preview warnings for a service's serious security risks, such as a published database port. */
export const describeExposure = (service: ExposedService): Consequence[] =>
  findServiceExposures(service)
    .filter(({ serious }) => serious)
    .map(({ title, reason, fix }) => consequence('warn', `${title}.`, `${reason} ${fix}`))
