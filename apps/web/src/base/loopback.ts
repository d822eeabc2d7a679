/** True if the page's address leads to the reader's own machine, and so does every link to it. */
export const IS_ON_LOOPBACK = /^((.+\.)?localhost|127(\.\d+){3}|\[::1\])$/.test(location.hostname);
