// The parts of the archive that etcdutl, etcdctl and the simulator use. Not meant for embedders.
export { ArchiveError } from './archive/archive-error.ts';
export { isSameHistory, restorableRanges, uploadedBases } from './archive/catalog.ts';
export { describeMark, type Mark } from './archive/format/names.ts';
export { archiveHoldsData } from './archive/holds-data.ts';
export { ArchiveReader, type ReadSpan } from './archive/restore/archive-reader.ts';
export { decryptWith } from './archive/restore/decryption.ts';
export { planRestore, type RestorePlan, type Target } from './archive/restore/plan.ts';
export { type BaseContents, Playback } from './archive/restore/playback.ts';
export { MemoryStore } from './archive/stores/memory-store.ts';
export { openObjectStore } from './archive/stores/open-store.ts';
export { EntryBuffer } from './archive/upload/entry-buffer.ts';
export { objectWriter } from './archive/upload/object-writer.ts';
export { Uploader } from './archive/upload/uploader.ts';
export { openReplayState, type ReplayState } from './bootstrap/replay-state.ts';
export { archivedMember } from './embed/start-archive.ts';
