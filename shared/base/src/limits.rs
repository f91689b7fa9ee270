//! Size limits, capacities and timeouts, in one place so that their relationships are visible.
//!
//! All input from peers, clients and files is checked against these. A name ending in `_MAX` or `_MIN` is a bound on
//! the quantity that its comment describes; sizes have their unit in the name.

use crate::time::Duration;

// ---- Names ----

/// Length of a room name.
pub const ROOM_NAME_BYTES_MAX: usize = 64;

/// Length of a member's display name.
pub const MEMBER_NAME_BYTES_MAX: usize = 64;

/// Length of the version string that a member reports.
pub const PROGRAM_VERSION_BYTES_MAX: usize = 32;

/// Length of a document's name.
pub const DOCUMENT_NAME_BYTES_MAX: usize = 1024;

/// Length of the description of a text's source file.
pub const ORIGIN_BYTES_MAX: usize = 128;

/// Length of a member's advertised `--http` address.
pub const ADDRESS_BYTES_MAX: usize = 256;

/// Length of a member's host name, as in DNS.
pub const HOST_NAME_BYTES_MAX: usize = 253;

// ---- Rooms and membership ----

/// Relays that are linked to each other.
pub const RELAYS_MAX: usize = 16;

/// Rooms on one relay.
pub const ROOMS_MAX: usize = 1024;

/// Rooms besides its own whose API a relay serves at the same time. Each needs a node, with its threads and files.
pub const OBSERVED_ROOMS_MAX: usize = 32;

/// Connected nodes in one room.
pub const ROOM_MEMBERS_MAX: usize = 256;

/// Voters of a cluster.
pub const VOTERS_MAX: usize = 7;

/// Quarantined members. The oldest entry is evicted first.
pub const QUARANTINED_MAX: usize = ROOM_MEMBERS_MAX;

/// Members that a manager has set to vote, not to vote, or to be excluded.
pub const POLICIES_MAX: usize = 4 * ROOM_MEMBERS_MAX;

/// Revoked invitations of one room that have not expired.
pub const REVOKED_LINKS_MAX: usize = 4096;

/// Members of one room whose invitations the relays remember. The earliest is forgotten first.
pub const GUESTS_MAX: usize = 4 * ROOM_MEMBERS_MAX;

// ---- Connections ----

/// A socket's read buffer. Kept small because it is zeroed before every read and most messages are small.
pub const SOCKET_READ_BUFFER_BYTES: usize = 16 << 10;

/// A peer message without its bulk attachment. Fits the largest command plus those batched with it.
pub const FRAME_HEAD_BYTES_MAX: usize = 4 << 20;

/// The bulk attachment of a peer message.
pub const FRAME_BULK_BYTES_MAX: usize = BLOCK_BYTES_MAX;

/// One message on a relay's socket: head, bulk and the envelope around them.
pub const SOCKET_MESSAGE_BYTES_MAX: usize = FRAME_HEAD_BYTES_MAX + FRAME_BULK_BYTES_MAX + 1024;

/// The fragment size for large frames on the slowest connections. Takes 0.2 s to send at 0.4 Mbit/s.
pub const PIECE_BYTES_MIN: usize = 8 << 10;

/// The fragment size for large frames on the fastest connections.
pub const PIECE_BYTES_MAX: usize = 128 << 10;

/// Control frames queued for one connection. A reader that falls further behind is disconnected.
pub const CONTROL_QUEUE_BYTES_MAX: usize = 16 << 20;

/// Bulk frames queued for one connection. Further frames are dropped, and their senders retry.
pub const BULK_QUEUE_BYTES_MAX: usize = 32 << 20;

/// Frames that a relay buffers for links with injected latency.
pub const DELAYED_KIBIBYTES_MAX: usize = 64 << 10;

/// Connections that have not sent a valid `Hello` yet. They are unauthenticated, but can send full-size messages.
pub const HANDSHAKES_MAX: usize = 64;

/// Size of a `Hello`. Even with the longest name and address, it is under a kilobyte.
pub const HELLO_BYTES_MAX: usize = 4096;

/// Time allowed between connecting and sending a valid `Hello`.
pub const HANDSHAKE_TIME_MAX: Duration = Duration::from_secs(5);

/// How often a relay pings a connection, and an idle node resends its profile.
pub const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(1);

/// Both ends close a connection after receiving nothing, not even a pong, for this long.
pub const SILENCE_MAX: Duration = Duration::from_secs(4);

/// A node that did not run for this long assumes that it was suspended and restarts its timers. Normal delays are
/// shorter.
pub const SUSPENSION_MIN: Duration = Duration::from_secs(2);

/// A tab that is silent for this long while its browser still answers pings is considered frozen, and shown as hidden.
pub const FROZEN_AFTER: Duration = Duration::from_secs(3);

/// The leader reassigns a connected member's work after not hearing from it for this long.
pub const UNRESPONSIVE_AFTER: Duration = Duration::from_secs(3);

/// Time allowed for delivering the close reason before a connection is dropped.
pub const CLOSE_TIME_MAX: Duration = Duration::from_secs(1);

/// The initial delay before a node reconnects to its relay. Doubles with every failure.
pub const RECONNECT_PAUSE_MIN: Duration = Duration::from_millis(50);

/// The longest delay before a node reconnects to its relay.
pub const RECONNECT_PAUSE_MAX: Duration = Duration::from_secs(2);

// ---- Raft ----

/// A command in the log.
pub const COMMAND_BYTES_MAX: usize = 1 << 20;

/// Entries in one append. A larger command is sent on its own.
pub const RAFT_APPEND_BYTES: usize = 256 << 10;

/// Entries from before a snapshot that stay in the log for slow followers.
pub const RAFT_KEPT_TAIL_BYTES: u64 = 8 << 20;

/// Any Raft setting that counts bytes, messages or reads.
pub const RAFT_SETTING_MAX: usize = 1 << 30;

/// The longest configurable election timeout.
pub const RAFT_ELECTION_TIMEOUT_MAX: Duration = Duration::from_secs(24 * 60 * 60);

/// Write batches that storage has not acknowledged yet.
pub const RAFT_WRITES_IN_FLIGHT_MAX: usize = 1_024;

/// Uncommitted entries in the leader's log.
pub const RAFT_UNCOMMITTED_BYTES_MAX: usize = 16 << 20;

/// One chunk of a snapshot transfer.
pub const RAFT_SNAPSHOT_CHUNK_BYTES: usize = 256 << 10;

/// A snapshot of the replicated state.
pub const RAFT_SNAPSHOT_BYTES_MAX: usize = 256 << 20;

/// How far a message's term may be ahead of the receiver's. No member misses this many elections, and one forged
/// message must not exhaust the term space.
pub const RAFT_TERM_JUMP_MAX: u64 = 1 << 32;

// ---- Replicated state ----

/// The snapshot size at which new documents and jobs are rejected. The results of running jobs, about 300 kB each,
/// still fit within [`RAFT_SNAPSHOT_BYTES_MAX`].
pub const STATE_BYTES_MAX: u64 = 176 << 20;

/// Documents in the replicated state.
pub const DOCUMENTS_MAX: usize = 100_000;

/// How long a removed document's tombstone is kept. Much longer than any member retries a command.
pub const REMOVED_DOCUMENT_AGE_MAX: Duration = Duration::from_secs(10 * 60);

/// How long a document uploaded by `wordraft count` is kept.
pub const TRANSIENT_DOCUMENT_AGE_MAX: Duration = Duration::from_secs(24 * 60 * 60);

/// Concurrently running jobs.
pub const JOBS_RUNNING_MAX: usize = 256;

/// Finished jobs in the replicated state. The oldest are evicted first.
pub const JOBS_MAX: usize = 1_000;

// ---- Requests and sessions ----

/// Pending client requests on one node.
pub const REQUESTS_WAITING_MAX: usize = 16_384;

/// Values in pending key writes on one node. Further writes are rejected.
pub const REQUESTS_BYTES_MAX: usize = 64 << 20;

/// Values in key writes being forwarded to the leader; further writes wait. Well below [`CONTROL_QUEUE_BYTES_MAX`],
/// because each may be retransmitted.
pub const FORWARDED_BYTES_MAX: usize = CONTROL_QUEUE_BYTES_MAX / 4;

/// Commands or responses batched in one message to or from the leader.
pub const FORWARD_BATCH_MAX: usize = 4096;

/// Size of a forwarded batch. A larger command is sent on its own.
pub const FORWARD_BATCH_BYTES: usize = 256 << 10;

/// Sessions per member; the least recently used is evicted. A node opens one on each start, and after being
/// disconnected or idle for long.
pub const SESSIONS_OF_A_MEMBER_MAX: usize = 4;

/// Sessions of all members, including those that left recently. The least recently used is evicted.
pub const SESSIONS_MAX: usize = SESSIONS_OF_A_MEMBER_MAX * ROOM_MEMBERS_MAX;

/// Results that a session caches until its client has them. Also the widest span of its open sequence numbers.
pub const SESSION_ANSWERS_MAX: usize = 2 * REQUESTS_WAITING_MAX;

/// Results cached by all sessions together. The least recently used sessions are evicted.
pub const ANSWERS_MAX: usize = 8 * SESSION_ANSWERS_MAX;

/// A session expires after being idle for this long. Much longer than any member retries a command.
pub const SESSION_IDLE_MAX: Duration = Duration::from_secs(10 * 60);

/// Inputs that a driver passes to its node in one batch.
pub const INPUTS_AT_ONCE_MAX: usize = 64;

/// Size of a batch of inputs. A larger input is still accepted.
pub const INPUTS_AT_ONCE_BYTES_MAX: usize = 1 << 20;

/// Node events queued for one subscriber. A slower subscriber misses the oldest.
pub const EVENTS_WAITING_MAX: usize = 1024;

// ---- Key-value store ----

/// Length of a key.
pub const KEY_BYTES_MAX: usize = 512;

/// Size of a value. Together with its key and framing, it fits in one command.
pub const VALUE_BYTES_MAX: usize = COMMAND_BYTES_MAX - 4096;

/// Keys in the replicated state.
pub const KEYS_MAX: usize = 1_000_000;

/// Key versions skipped when a new cluster continues from another's state. More than the old one could assign in hours
/// at full speed, yet versions remain exact in JavaScript after millions of such recoveries.
pub const VERSIONS_SKIPPED: u64 = 1_000_000_000;

/// Expired keys deleted by one command.
pub const EXPIRED_KEYS_MAX: usize = 5_000;

/// Keys per page of a listing, by default.
pub const KEYS_PAGE_DEFAULT: u32 = 100;

/// Keys per page of a listing, and changes per watch response.
pub const KEYS_PAGE_MAX: usize = 1_000;

/// Values in one page. A larger value gets a page of its own.
pub const KEYS_PAGE_BYTES_MAX: usize = 4 << 20;

/// Key changes that a node retains for watches.
pub const KEY_EVENTS_KEPT_MAX: usize = 16_384;

/// Values in the retained key changes.
pub const KEY_EVENTS_BYTES_MAX: usize = 16 << 20;

/// An HTTP watcher that reads nothing for this long is disconnected. Until then, one page of changes is buffered for
/// it.
pub const WATCH_STALL_MAX: Duration = Duration::from_secs(30);

// ---- Reading files ----

/// A document or archive that cannot be streamed and must be loaded whole.
pub const FILE_BYTES_MAX: u64 = 256 << 20;

/// What a reader may hold at once of a user's own file: a Parquet page, an Arrow batch or a compression window. Writers cut pages and
/// batches by rows, so their defaults exceed a server's limits.
pub const LOCAL_MEMORY_BYTES_MAX: u64 = if usize::BITS < 64 { 1 << 30 } else { 8 << 30 };

/// Files of at least this size that are loaded whole count towards [`LARGE_FILES_MAX`].
pub const SMALL_FILE_BYTES: u64 = 8 << 20;

/// Large files loaded at the same time. Further ones wait.
pub const LARGE_FILES_MAX: usize = 4;

/// Files in an archive.
pub const ARCHIVE_ENTRIES_MAX: usize = DOCUMENTS_MAX;

/// Nesting depth of archives and other containers.
pub const ARCHIVE_DEPTH_MAX: usize = 3;

/// Table rows that are stored one by one.
pub const TABLE_TEXTS_MAX: usize = DOCUMENTS_MAX;

/// The rows of a table, including those that no longer count.
pub const TABLE_ROWS_MAX: usize = 12_000_000;

/// The rows of a table that is imported on the static site, where one worker holds its columns and its texts.
pub const SITE_TABLE_ROWS_MAX: usize = 2_000_000;

/// The other columns of one table. A member holds them in memory while it is asked about the table.
pub const TABLE_COLUMN_BYTES_MAX: usize = if cfg!(target_family = "wasm") { 400 << 20 } else { 1 << 30 };

/// What a document's reader holds in memory at once: one XML tag or text node, one row of a sheet, the styles, or an
/// imported part. The body is streamed and has no limit.
pub const XML_BYTES_MAX: u64 = 64 << 20;

/// Length of the name of an XML element.
pub const XML_NAME_BYTES_MAX: usize = 1024;

/// Styles in a chain of inheritance. More distant ancestors are ignored.
pub const STYLE_DEPTH_MAX: usize = 16;

/// Columns of a worksheet, as in Excel and LibreOffice.
pub const SHEET_COLUMNS_MAX: usize = 16_384;

/// Nesting depth of XML elements. Real documents reach a few dozen.
pub const XML_DEPTH_MAX: usize = 256;

/// Entities that an XML file declares.
pub const XML_ENTITIES_MAX: usize = 10_000;

/// The expanded text of one declared entity.
pub const XML_ENTITY_BYTES_MAX: usize = 1024;

/// A table row, a speech, a caption or the text between two tags, which a streaming reader holds in memory at once.
pub const TEXT_RECORD_BYTES_MAX: usize = 32 << 20;

/// Attributes of one HTML tag. Checking them for duplicates takes quadratic time. In SVG, further ones are ignored.
pub const HTML_ATTRIBUTES_MAX: usize = 2048;

/// Tags of one page that have more than an eighth of [`HTML_ATTRIBUTES_MAX`]. A missing quote makes one; only a bomb has many.
pub const HTML_LONG_TAGS_MAX: usize = 100;

/// The start of a web page within which a style sheet also applies to the elements before it.
pub const HTML_LOOKAHEAD_BYTES: usize = 2 << 20;

/// Nesting depth of CSS rules, and of selectors such as `:not()`. Deeper ones hide no text.
pub const CSS_DEPTH_MAX: usize = 8;

/// Length of a CSS selector. A longer one is ignored.
pub const CSS_SELECTOR_BYTES_MAX: usize = 1024;

/// A document's distinct selectors in rules that can hide text or separate words.
pub const CSS_SELECTORS_BYTES_MAX: usize = 2 << 20;

/// Selectors that match one element.
pub const CSS_MATCHES_MAX: usize = 1024;

/// Comparisons for matching selectors, per byte of the document.
pub const CSS_WORK_PER_BYTE_MAX: u64 = 16;

/// One e-mail with its attachments. Mail servers accept much less.
pub const MAIL_BYTES_MAX: usize = 128 << 20;

/// MIME parts of one e-mail.
pub const MAIL_PARTS_MAX: usize = 10_000;

/// Nesting depth of MIME parts and forwarded messages.
pub const MAIL_DEPTH_MAX: usize = 16;

/// The headers of one MIME part.
pub const MAIL_HEADER_BYTES_MAX: usize = 256 << 10;

/// One Markdown cell of a notebook. Parsing it can take a hundred times as much memory.
pub const NOTEBOOK_CELL_BYTES_MAX: usize = 2 << 20;

/// One line of a CoNLL-U or vertical file: a token with its annotations, or a comment.
pub const CORPUS_LINE_BYTES_MAX: usize = 1 << 20;

/// Pages in a PDF.
pub const PDF_PAGES_MAX: usize = 5_000;

/// The instructions of all pages of a PDF, with those of each form as often as it is drawn.
pub const PDF_DRAWN_BYTES_MAX: u64 = 2 << 30;

/// The compression ratio of a file that expands beyond [`UNPACKED_BYTES_MIN`].
pub const UNPACKED_RATIO_MAX: u64 = 200;

/// The size to which any file may expand, regardless of its compression ratio.
pub const UNPACKED_BYTES_MIN: u64 = 64 << 20;

/// [`UNPACKED_BYTES_MIN`] for markup such as HTML, XML and e-mail, which takes much longer to read than plain text.
pub const UNPACKED_MARKUP_BYTES_MIN: u64 = 16 << 20;

/// The files that one Word document imports (`altChunk`) more than once, counting each repetition.
pub const REPEATED_IMPORTS_BYTES_MAX: u64 = 4 << 20;

/// Memory for decompression. Files made with `xz -9` need half of it.
pub const UNPACKING_KIBIBYTES_MAX: u32 = 128 << 10;

// ---- Uploads ----

/// The target size of a chunk of text. A chunk extends to the next safe boundary instead of splitting a word.
pub const CHUNK_BYTES: usize = 1 << 20;

/// A chunk with no safe boundary ends at this size. Its partial then carries the split word as an *open edge*.
pub const CHUNK_BYTES_MAX: usize = 2 << 20;

/// Chunks of one document: 16 GiB of text; its manifest fits in one command.
pub const DOCUMENT_CHUNKS_MAX: usize = 1 << 14;

/// Concurrent uploads to one node.
pub const UPLOADS_MAX: usize = 64;

/// The small texts of archives and tables that are stored at once. It leaves slots for other uploads.
pub const SMALL_TEXTS_MAX: usize = UPLOADS_MAX / 2;

/// The uploads of all contributors. The rest is a reserve for managers.
pub const CONTRIBUTED_UPLOADS_MAX: usize = UPLOADS_MAX * 3 / 4;

/// Those of one contributor: twice as many as a command sends at once.
pub const UPLOADS_PER_CONTRIBUTOR_MAX: usize = 16;

/// Chunks awaiting replication on one node, across all uploads.
pub const UPLOADS_BYTES_MAX: usize = 96 << 20;

/// Chunks of one upload that are being replicated at a time.
pub const UPLOAD_WINDOW_CHUNKS: usize = 8;

/// An upload is dropped after being idle for this long.
pub const UPLOAD_IDLE_MAX: Duration = Duration::from_secs(120);

/// How often an upload is kept alive while a chunk is arriving slowly.
pub const UPLOAD_KEEP_INTERVAL: Duration = Duration::from_secs(30);

/// An upload is aborted after this long, before its first chunks can be garbage-collected.
pub const UPLOAD_AGE_MAX: Duration = Duration::from_secs(5 * 60 * 60);

/// A chunk fails if it cannot be replicated within this time. The client may retry.
pub const UPLOAD_CHUNK_WAIT_MAX: Duration = Duration::from_secs(30);

// ---- Block storage ----

/// One stored block: a chunk, a partial or part of a table.
pub const BLOCK_BYTES_MAX: usize = 4 << 20;

/// Replicas of each block. Fewer if there are fewer members; more if needed for every majority of voters to have one.
pub const COPIES: usize = 3;

/// Blocks that one node has been asked to replicate and has not fetched yet.
pub const COPIES_WAITING_MAX: usize = 256;

/// A member that does not respond to a request to replicate a block within this time is skipped.
pub const COPY_TIMEOUT: Duration = Duration::from_secs(15);

/// Concurrent block copies that the leader starts to replace lost replicas.
pub const REPAIRS_IN_FLIGHT_MAX: usize = 8;

/// Under-replicated blocks in the leader's queue. It scans again once they are repaired.
pub const REPAIRS_QUEUED_MAX: usize = 4096;

/// How much of a block one message requests. Less costs round trips; more costs buffer memory.
pub const FETCH_BYTES: usize = 1 << 20;

/// How much of a partial one message requests. All reducers fetch at once, and Raft's messages queue behind the responses.
pub const PARTIAL_FETCH_BYTES: usize = 128 << 10;

/// The smallest request size, used on slow connections.
pub const FETCH_BYTES_MIN: usize = 32 << 10;

/// Blocks that one node fetches at a time.
pub const FETCHES_MAX: usize = 6;

/// A fetch moves on to the next source after this long without a response.
pub const FETCH_TIMEOUT: Duration = Duration::from_secs(8);

/// Attempts per source in one fetch.
pub const FETCH_TRIES: u32 = 3;

/// Requests waiting for the same fetch. Further peers must retry later.
pub const FETCH_USERS_MAX: usize = 256;

/// Concurrent reads and writes of one node's store on behalf of peers. Further ones must retry later.
pub const SERVED_BYTES_MAX: u64 = 64 << 20;

/// Concurrent operations on one node's store. Beyond this, peers must retry later.
pub const STORE_OPERATIONS_MAX: usize = 1024;

/// The maximum rate at which a node reads its store to check for corruption.
pub const SCRUB_BYTES_PER_SECOND: u64 = 4 << 20;

/// How long a new block is kept without a manifest that refers to it, since its upload may be unfinished.
pub const UNREFERENCED_BLOCK_AGE_MAX: Duration = Duration::from_secs(6 * 60 * 60);

/// Disk space that blocks leave free for the log. A node that cannot write its log has to stop.
pub const DISK_SPARE_BYTES: u64 = 64 << 20;

/// What a full store takes beyond its limits to erase deleted rows, since their groups are written again before the old ones can go.
pub const OVERDRAFT_BYTES: u64 = 16 << 20;

/// Stands for "no limit".
pub const UNBOUNDED: u64 = u64::MAX;

// ---- Counting ----
// A *partial* is the result of one counting task; reducers merge partials into a frequency table.

/// Documents per job. Their ids fit in one command.
pub const JOB_DOCUMENTS_MAX: usize = DOCUMENTS_MAX;

/// Counting tasks per job. Their list fits in one message to the reducer.
pub const JOB_TASKS_MAX: usize = 1 << 16;

/// Members that run each task of a verified job. If they disagree, up to `2 * VERIFY_MAX + 1` run it.
pub const VERIFY_MAX: u8 = 9;

/// Input of one counting task.
pub const TASK_BYTES: u64 = 48 << 20;

/// Consecutive chunks of a text that are stored on the same members, so that one of them can count them all.
pub const PLACED_CHUNKS: usize = 16;

/// Consecutive chunks of a text that have one word table.
pub const RUN_CHUNKS_MAX: usize = 32;

/// Runs of chunks in one survey. A question about more takes several.
pub const SURVEY_RUNS_MAX: usize = 4096;

/// A call between servers, or its answer. With its envelope, it fits in one message.
pub const CALL_BYTES_MAX: usize = FRAME_HEAD_BYTES_MAX - 1024;

/// A tab or invited member takes no working copies once it stores this much.
pub const GUEST_COPIES_BYTES_MAX: u64 = 32 << 20;

/// Input of one n-gram task. Each word starts an entry of up to five words, which [may triple in size](WORD_BYTES_MAX),
/// and the result must fit in [`PARTIAL_BYTES_MAX`].
pub const NGRAM_TASK_BYTES: u64 = 6 << 20;

/// Inputs of one task: the partials of the largest job, or all chunks of a document.
pub const TASK_INPUTS_MAX: usize = JOB_TASKS_MAX;

/// How often a worker refetches a task's inputs after finding one missing or corrupt.
pub const TASK_REFETCHES_MAX: u32 = 2;

/// Failures of one task before its job fails with the last error.
pub const TASK_FAILURES_MAX: u32 = 50;

/// Queued and running tasks per worker. Further ones are rejected.
pub const WORKER_TASKS_MAX: usize = 256;

/// Caps the thread count that a member reports.
pub const WORKER_THREADS_MAX: u16 = 64;

/// Tasks that a worker accepts from members it does not yet know as leader. Equals the most a leader assigns to one.
pub const EARLY_TASKS_MAX: usize = WORKER_THREADS_MAX as usize + 1;

/// Memory for a task's word counts before they are flushed to a sorted table.
pub const COUNTING_BYTES_MAX: usize = 64 << 20;

/// A word that spans chunks. A longer one fails the job with an error that names this limit.
pub const OPEN_EDGE_BYTES_MAX: usize = 64 << 20;

/// A word in a table. Decoding as UTF-8 and lower-casing can at most triple its size.
pub const WORD_BYTES_MAX: usize = 3 * OPEN_EDGE_BYTES_MAX;

/// The partial of one task. Exceeds [`TASK_BYTES`] only if lower-casing expands the text or it has no safe boundaries.
pub const PARTIAL_BYTES_MAX: usize = 2 * TASK_BYTES as usize;

/// The unit in which a partial is read and verified, and thus the memory that merging needs per partial.
pub const PARTIAL_SEGMENT_BYTES: usize = 16 << 10;

/// Landmarks per partial: candidate words at which the leader may split a table into ranges.
pub const PARTIAL_LANDMARKS_MAX: usize = 16;

/// Length of a word that can serve as a landmark.
pub const LANDMARK_BYTES_MAX: usize = 64;

/// Partials and word tables that one node caches for later counts of the same texts. The least recently used are evicted.
pub const PARTIALS_BYTES_MAX: u64 = 512 << 20;

/// A cached partial is deleted after being unused for this long.
pub const PARTIAL_AGE_MAX: Duration = Duration::from_secs(7 * 24 * 60 * 60);

/// Partials merged by one reducer. Larger jobs are split among several reducers.
pub const RANGE_BYTES: u64 = 4 << 20;

/// Ranges per table. Beyond this, the ranges grow instead.
pub const RANGES_MAX: u64 = 4096;

/// One block of a stored table.
pub const TABLE_BLOCK_BYTES: usize = 1 << 20;

/// Result blocks that a reducer replicates at a time.
pub const TABLE_COPIES_IN_FLIGHT_MAX: usize = 8;

/// Most frequent words included in a result's summary. Longer lists are read from the table.
pub const SUMMARY_TOP_MAX: usize = 1_000;

/// Length of a word in a summary. A longer one is truncated there, but complete in the table.
pub const SUMMARY_WORD_BYTES_MAX: usize = 256;

/// Vocabulary size of a generated sample text.
pub const SAMPLE_WORDS_MAX: u32 = 5_000_000;

// ---- Word lists and searches ----

/// Words in a report's `top`. The full table is available as CSV.
pub const REPORT_TOP_MAX: u32 = 100_000;

/// Words per page of a word list.
pub const WORDS_PAGE_MAX: u64 = 10_000;

/// Words per page of a word list, by default.
pub const WORDS_PAGE_DEFAULT: u64 = 100;

/// Words sorted at a time for a CSV export. A longer table takes several passes.
pub const CSV_BATCH_WORDS: usize = 500_000;

/// A CSV export with more words is a *large download*.
pub const SMALL_DOWNLOAD_WORDS_MAX: u64 = 100_000;

/// Large downloads per process. Each holds a batch of words, and further ones wait.
pub const LARGE_DOWNLOADS_MAX: usize = 16;

/// How long a download keeps a batch for a slow reader. The rest of the batch is sorted again later.
pub const DOWNLOAD_TURN: Duration = Duration::from_secs(10);

/// Large downloads of one room.
pub const ROOM_LARGE_DOWNLOADS_MAX: usize = 6;

/// The longest word list that is sorted alphabetically. Each page of it takes a pass over the table, so longer ones stay in byte order.
pub const COLLATED_WORDS_MAX: u64 = 1_000_000;

/// Length of a search term or phrase.
pub const PHRASE_BYTES_MAX: usize = 512;

/// Words on each side of a hit, shown as context or scanned for collocates.
pub const WINDOW_WORDS_MAX: usize = 50;

/// Text kept on each side of a hit for its window and the rest of its phrase. Bounds long stretches without words.
pub const WINDOW_BYTES_MAX: usize = 64 << 10;

/// Displayed length of a hit, and of its left and right context.
pub const CONTEXT_BYTES_MAX: usize = 4096;

/// Hits per page of a concordance, by default.
pub const LINES_PAGE_DEFAULT: u64 = 50;

/// Hits per page of a concordance.
pub const LINES_PAGE_MAX: u64 = 50_000;

/// Questions that compute at the same time in a process. The others wait for their turn, and one room cannot have all.
pub const SEARCHES_MAX: usize = 4;

/// How long a question computes before it yields to a waiting one.
pub const QUESTION_TURN: Duration = Duration::from_millis(50);

/// Questions of one room that hold a thread. Their reads must stay below [`STORE_OPERATIONS_MAX`].
pub const ROOM_QUESTIONS_MAX: usize = 6;

/// A question that holds more than this is *large*.
pub const SMALL_QUESTION_BYTES_MAX: usize = 8 << 20;

/// Large questions per process. Further ones wait, and one room cannot have all.
pub const LARGE_QUESTIONS_MAX: usize = 4;

/// Parsed lists and groups of word forms that a process keeps for later questions.
pub const QUESTION_CACHE_BYTES_MAX: usize = 384 << 20;

/// Questions per process that hold a thread, while they search or wait for their turn. Further ones wait without one.
pub const QUESTIONS_MAX: usize = 64;

/// Rows of a frequency table.
pub const FREQUENCY_WORDS_MAX: usize = 1_000;

/// Rows of a frequency table that are phrases or have wildcards. Each takes a search of its own.
pub const FREQUENCY_PATTERNS_MAX: usize = 100;

/// Words times texts of a frequency table on a server.
pub const FREQUENCY_CELLS_MAX: usize = 1_000_000;

/// Texts whose total word count a process caches.
pub const SIZES_KNOWN_MAX: usize = 100_000;

/// Words in the window used to compare the vocabulary richness of texts of different lengths.
pub const VARIETY_WINDOW_MAX: u64 = 100_000;

/// The deleted blocks that a server keeps in memory for all questions, exports and downloads that still read them.
pub const HELD_BYTES_MAX: usize = 256 << 20;

/// How long it keeps them at most. A slow reader must not keep a deleted text readable without end.
pub const HELD_FOR: Duration = Duration::from_secs(5 * 60);

/// The word tables of rows that a server keeps in memory for all rooms. They cover about twice as much text.
pub const ROW_TABLES_BYTES_MAX: usize = 512 << 20;

/// How long a server keeps those of a room after the last question.
pub const ROW_TABLES_KEPT_FOR: Duration = Duration::from_secs(30 * 60);

/// How long it builds them after a question. It erases none meanwhile, and the next question lets it go on.
pub const ROW_TABLES_BUILT_FOR: Duration = Duration::from_secs(15);

/// How long a server keeps the snapshot of an answer for its next page.
pub const SNAPSHOT_KEPT_FOR: Duration = Duration::from_secs(20);

/// Memory, across all threads, for counting words during a search when no finished count exists.
pub const SEARCH_COUNT_BYTES_MAX: usize = 256 << 20;

/// A compiled regular expression, unless it is one of the [`LARGE_REGEXES_MAX`].
pub const REGEX_BYTES_MAX: usize = 2 << 20;

/// A large compiled regular expression, as in the `regex` crate. `\w` takes 50 kB each time it is repeated.
pub const LARGE_REGEX_BYTES_MAX: usize = 10 << 20;

/// Large regular expressions in one question.
pub const LARGE_REGEXES_MAX: usize = 4;

/// Chapters, articles or equal parts of one text.
pub const TEXT_PARTS_MAX: usize = 10_000;

/// One page of a text, for reading.
pub const PASSAGE_BYTES_MAX: u64 = 1 << 20;

/// A list of lemmas or of frequencies on a server.
pub const WORD_LIST_BYTES_MAX: u64 = 32 << 20;

/// Distinct collocates of a search term. With more than this, nearly all co-occur by chance.
pub const COLLOCATES_MAX: usize = 1_000_000;

// ---- HTTP ----

/// The `Idempotency-Key` of a request.
pub const IDEMPOTENCY_KEY_BYTES_MAX: usize = 255;

/// Concurrent HTTP connections per process. A further one replaces the one that has been idle longest, or waits.
pub const CONNECTIONS_MAX: u32 = 4096;

/// Event streams and long polls per process. They are never idle, so the other connections are a reserve for short requests.
pub const WATCHES_MAX: usize = CONNECTIONS_MAX as usize * 3 / 4;

/// The encoded changes of keys that wait for their watchers, per process.
pub const WATCH_BYTES_MAX: usize = 256 << 20;

/// Watches end when their node has had no leader for this long. An election takes less.
pub const WATCH_LEADERLESS_MAX: Duration = Duration::from_secs(3);

/// Time allowed for sending request headers, and for idling between requests.
pub const HEADER_TIME_MAX: Duration = Duration::from_secs(10);

/// How long the body of a rejected upload is drained, so that the client can read the error.
pub const LINGER_TIME_MAX: Duration = Duration::from_secs(5);

/// The name of a field. A survey's headers are whole questions.
pub const FIELD_NAME_BYTES_MAX: usize = 1024;

/// The value of a text's field.
pub const FIELD_VALUE_BYTES_MAX: usize = 256;

/// The saved answers of a room. The page reads them all for its list.
pub const SAVED_ANSWERS_MAX: usize = 200;

/// The texts and tables that a saved answer names. Their ids are part of the state.
pub const SAVED_ANSWER_TEXTS_MAX: usize = 3_000;

/// Files that one server reads concurrently for HTTP clients, each in its own thread or process.
pub const FILES_READ_MAX: usize = 128;

/// The memory of a process that reads one file for a server.
pub const READER_MEMORY_BYTES_MAX: u64 = 2 << 30;

/// Its stack.
pub const READER_STACK_BYTES: usize = 8 << 20;

/// Its processor time, which grows with the file.
pub const READER_TIME_BASE: Duration = Duration::from_secs(60);

/// Enough to unpack a megabyte to [`UNPACKED_RATIO_MAX`] times its size, and to parse that as markup.
pub const READER_TIME_PER_MEGABYTE: Duration = Duration::from_secs(10);

/// Memory for partially received requests, across all ports of a process.
pub const UNFINISHED_BYTES_MAX: usize = 64 << 20;

/// Memory guaranteed to each partially received request, regardless of the others.
pub const UNFINISHED_BYTES_FREE: usize = 16 << 10;

/// A partially received request is aborted after this long without new data.
pub const UNFINISHED_IDLE_MAX: Duration = Duration::from_secs(20);

// ---- Flight recorder ----

/// A tab's recording. The browser decides whether to keep it in memory or on disk.
pub const TAB_RECORDING_BYTES: u64 = 256 << 20;

/// The stored state at the start of a recording: the largest snapshot, a log and the hashes of the node's blocks.
pub const RECORDING_START_BYTES_MAX: usize = 2 * RAFT_SNAPSHOT_BYTES_MAX;

/// One recorded input: the largest peer message plus metadata.
pub const RECORD_BYTES_MAX: usize = SOCKET_MESSAGE_BYTES_MAX + 4096;

/// Recorded data waiting to be written. If the disk falls further behind, the recording stops and the node continues.
pub const RECORDING_QUEUE_BYTES_MAX: usize = 64 << 20;

/// The labels that a room keeps for one transcript. That is enough for 10,000 turns with their times, even before compression.
pub const LABELS_BYTES_MAX: usize = 256 << 10;
