// Hooks for the current cluster's metrics. Mounted components share one stream, plus one for each set of tasks.
import { useApi } from './ApiProvider.tsx'
import type { TasksOf } from '../../shared/model/metrics.ts'
import { useConnectionId, useLiveValue } from './cluster.ts'
import type { Figures, FiguresStore } from './figuresStore.ts'

export type { Figures, TrendPoint } from './figuresStore.ts'

export type SettledFigures = FiguresStore['settled']

const useFiguresStore = (of: TasksOf | null): FiguresStore => useApi().figures(useConnectionId(), of)

/** Node and service metrics, plus the task metrics for `tasksOf`. Re-renders with every sample, about every 5 s. */
export const useFigures = (tasksOf: TasksOf | null = null): Figures => useLiveValue(useFiguresStore(tasksOf))

/** For sorting tables. Updates at most every 10 s so that rows do not jump, and does not re-render the caller. */
export const useSettledFigures = (tasksOf: TasksOf | null = null): SettledFigures =>
  useFiguresStore(tasksOf).settled
