/** Returns the URL of a path of the gateway. It is resolved relative to this page, because a proxy can serve the gateway under any prefix. */
export const toGatewayUrl = (path: string): URL => new URL(`./${path}`, document.baseURI);
