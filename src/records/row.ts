/* The public import path of `Row`, for a project's custom resolvers. */
export { Row } from './model/row.js';
