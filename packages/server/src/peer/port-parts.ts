// What the handlers of the peer port need from a started member.
import type { Clock } from '@quorate/base';
import type { Logger } from '../contracts/logger.ts';
import type { MemberApi } from '../contracts/member-api.ts';
import type { HealingService } from './requests/healing-service.ts';
import type { SnapshotServer } from './snapshot-transfer/download.ts';
import type { SnapshotReceiver } from './snapshot-transfer/receiver.ts';
import type { EtcdTransport } from './transport.ts';

export interface PeerPortParts {
  readonly member: MemberApi;
  readonly transport: EtcdTransport;
  /** If undefined, incoming snapshots are rejected. */
  readonly snapshots: SnapshotReceiver | undefined;
  /** If undefined, snapshot downloads are rejected. */
  readonly snapshotServer: SnapshotServer | undefined;
  /** If undefined, the routes of --self-heal do not exist. */
  readonly healing?: HealingService;
  /** Told the peer URLs of a sender that is rejected for its history. */
  readonly onRejected?: (peerURLs: readonly string[]) => void;
  readonly clock: Clock;
  readonly logger: Logger;
}
