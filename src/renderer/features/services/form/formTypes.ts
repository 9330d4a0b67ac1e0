import type { UseFormReturnType } from '@mantine/form'
import type { FormValues } from './formValues.ts'

export type ServiceForm = UseFormReturnType<FormValues>
export interface SectionProps {
  readonly form: ServiceForm
}
