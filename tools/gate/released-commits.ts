/** The commit of each release, oldest first. */
export const releasedCommits = {
  '0.3.0': 'd20669e',
  '0.4.0': '7051bdf',
  '0.5.0': '5d3cca4',
  '0.6.0': '7221a68',
  '0.7.0': 'a67f6db',
  '0.8.0': '6db896c',
  '0.9.0': '53f79d4',
  '0.10.0': 'f9dfb77',
  '0.11.0': 'c7812b5',
};
