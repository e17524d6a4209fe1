/* Only the compiler of Relay reads this file. */
import { graphql } from 'relay-runtime';

export const documents = [
  graphql`
    query fragmentsQuery {
      artist(id: 1) {
        name
        ...fragments_tracks
      }
      track(id: 1) {
        name
        ...fragments_track
      }
    }
  `,
  graphql`
    query fragmentsLiveQuery @live {
      artists {
        nodes {
          name
        }
      }
    }
  `,
  graphql`
    query fragmentsSalaryQuery {
      employee(id: 1) {
        salary
      }
    }
  `,
  graphql`
    query fragmentsLiveSalaryQuery @live {
      employee(id: 1) {
        salary
      }
    }
  `,
  graphql`
    query fragmentsHistoryQuery {
      employeeHistory(id: 1) {
        nodes {
          id
          old: before {
            salary
          }
          after {
            id
            salary
          }
        }
      }
      employees {
        changesCursor
      }
    }
  `,
  graphql`
    subscription fragmentsChangeSubscription($after: String) {
      employeeChanged(after: $after) {
        employee {
          salary
        }
        previous {
          salary
        }
      }
    }
  `,
  graphql`
    subscription fragmentsLiveSubscription {
      live {
        artists {
          nodes {
            name
          }
        }
      }
    }
  `,
  graphql`
    fragment fragments_track on Track @refetchable(queryName: "TrackQuery") {
      name
    }
  `,
  graphql`
    fragment fragments_tracks on Artist
    @argumentDefinitions(count: { type: "Int", defaultValue: 2 }, cursor: { type: "String" })
    @refetchable(queryName: "TracksQuery") {
      tracks(first: $count, after: $cursor) @connection(key: "fragments_tracks") {
        edges {
          node {
            name
          }
        }
      }
    }
  `,
];
