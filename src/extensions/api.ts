/*
 * The public module `employee-gateway`, with which a project declares custom queries, mutations and computed fields
 * (docs/own-operations.md), tasks (docs/tasks.md) and routes (docs/routes.md).
 * The functions only build descriptions, which the gateway checks when it loads the project. The files in api/ import only each other,
 * so that their types need no other package. They export all their interfaces, which a project with `declaration: true` must be able to name.
 */
export type { CustomPermissions, Database, Row, Spaces, Transaction } from './api/database.js';
export { OperationError } from './api/operation-error.js';
export type { Caller, Operation, PluginContext } from './api/operations.js';
export { field, mutation, query } from './api/operations.js';
export { route } from './api/routes.js';
export type { Change, Task, TaskRun } from './api/tasks.js';
export { schedule, task } from './api/tasks.js';
export type { Type } from './api/types.js';
export { t } from './api/types.js';
