/* For resolvers of a project, which import it from here. */
export { Row } from './model/row.js';
