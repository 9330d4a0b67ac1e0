// The labels that Docker itself sets.

export const STACK_LABEL = 'com.docker.stack.namespace'
export const STACK_IMAGE_LABEL = 'com.docker.stack.image'
export const TASK_ID_LABEL = 'com.docker.swarm.task.id'
export const SERVICE_ID_LABEL = 'com.docker.swarm.service.id'
export const SERVICE_NAME_LABEL = 'com.docker.swarm.service.name'
export const NODE_ID_LABEL = 'com.docker.swarm.node.id'
export const COMPOSE_PROJECT_LABEL = 'com.docker.compose.project'

/** An image that Compose built passes its project label on to any container, but not `oneoff`. */
export const getContainerProject = (labels: Readonly<Record<string, string>>): string | undefined =>
  'com.docker.compose.oneoff' in labels ? labels[COMPOSE_PROJECT_LABEL] : undefined
