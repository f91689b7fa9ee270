//! The six lessons. Each plays a scene up to its `pause`, and asks for a prediction.
//!
//! The `expect` lines state what the prose claims, and the tests run them. If the core changes, a lesson fails instead of
//! becoming wrong.

pub struct Lesson {
    pub title: &'static str,
    /// Shown before the scene plays.
    pub introduction: &'static str,
    pub scene: &'static str,
    /// Sums up the scene at the pause.
    pub situation: &'static str,
    pub question: &'static str,
    pub answers: &'static [Answer],
    /// Explains the rest of the scene.
    pub explanation: &'static str,
    pub takeaway: &'static str,
}

pub struct Answer {
    pub text: &'static str,
    /// `None` if the answer is right.
    pub alternative: Option<Alternative>,
}

/// The run in which a wrong answer would be right, or the closest one if there is none.
pub struct Alternative {
    pub explanation: &'static str,
    pub scene: &'static str,
}

const fn right(text: &'static str) -> Answer {
    Answer { text, alternative: None }
}

const fn wrong(text: &'static str, explanation: &'static str, scene: &'static str) -> Answer {
    Answer { text, alternative: Some(Alternative { explanation, scene }) }
}

pub static LESSONS: [Lesson; 6] = [MAJORITY, LEADER, UNCOMMITTED, RETRY, STALE_READ, FIGURE_8];

const MAJORITY: Lesson = Lesson {
    title: "A majority of whom?",
    introduction: "Five servers each keep a log: a numbered list of writes. One of them, the leader, adds each write to its log and \
        sends it to the others. A write is committed once it is safe from crashes, and only then is the client told that it succeeded. \
        Servers that lose their leader try to elect a new one; each election has a number, its term.",
    scene: "500 crash D E
        700 write x=1 at A
        742 expect x=1 is committed
        1200 crash C
        1560 expect nobody leads
        2000 pause
        2000 write x=2 at A
        2990 expect no log holds x=2
        3000 restart C
        4500 expect x=2 is committed
        4500 expect the write has succeeded
        end 4500",
    situation: "With D and E down, x=1 was still committed. Then C crashed too. A and B are healthy and can reach each other, and a \
        client is about to send x=2 to A. It will wait up to ten seconds for an answer.",
    question: "What happens to x=2?",
    answers: &[
        wrong(
            "It's committed, because both running servers have it",
            "That would be right in a cluster of three, where two are a majority. In a cluster of five, C, D and E could later \
                form a majority of their own, without x=2.",
            "servers 3
            1200 crash C
            2000 pause
            2000 write x=2 at A
            2042 expect x=2 is committed
            end 2300",
        ),
        right("It waits, in no log, until a third server is back"),
        wrong(
            "A writes it to its log now, and commits it later",
            "That is what happens if a leader never steps down, as in the Raft paper. In this changed scene, A \
                keeps leading although it hears from no majority.",
            "off check-quorum
            500 crash D E
            700 write x=1 at A
            1200 crash C
            2000 pause
            2000 write x=2 at A
            2990 expect B holds x=2
            2990 expect not x=2 is committed
            3000 restart C
            3600 expect x=2 is committed
            end 3600",
        ),
        wrong(
            "It's refused, and never written",
            "That happens if the client gives up first. Here it waits only half a second, instead of ten seconds.",
            "clients wait 500
            500 crash D E
            700 write x=1 at A
            1200 crash C
            2000 pause
            2000 write x=2 at A
            2600 expect the write has failed
            3000 restart C
            4500 expect no log holds x=2
            end 4500",
        ),
    ],
    explanation: "Two of five can neither elect a leader nor commit, so the request waits. When C restarts, three servers elect a \
        leader, which commits x=2.",
    takeaway: "A majority means more than half of all servers, not of those that are online.",
};

const LEADER: Lesson = Lesson {
    title: "Who leads?",
    introduction: "The leader sends heartbeats: short messages that say it's alive. A server that hears none before its election timeout \
        ends first asks who would support it. Only with a majority does it start an election, in a new term. Each server votes once per term.",
    scene: "300 cut A
        300 pause
        660 expect not A leads
        1300 expect one of B C D E leads
        2490 expect A is in term 2
        2490 expect A follows nobody
        2500 heal
        2600 expect A follows a leader
        end 2800",
    situation: "A has just been cut off from the other four. No server has crashed, and none has noticed yet.",
    question: "One second later, who leads?",
    answers: &[
        wrong(
            "Still A",
            "That is right if the cut is shorter than an election timeout, which is 300 to 600 ms here. This cut heals after 150 ms.",
            "300 cut A
            300 pause
            450 heal
            1300 expect A leads
            end 1300",
        ),
        wrong(
            "No server, until A is back",
            "That is right only if no group has a majority. Here the other four are split as well, into two pairs.",
            "300 cut A
            300 cut B C from D E
            300 pause
            1300 expect nobody leads
            end 1300",
        ),
        wrong(
            "Both A and one of the others",
            "That happens in the Raft paper, where a leader steps down only when it hears of a later term. This changed scene \
                works like that. The two lead in different terms, and A can't commit anything, so no harm is done.",
            "off check-quorum
            300 cut A
            300 pause
            1300 expect A leads
            1300 expect one of B C D E leads
            1300 write x=1 at A
            1800 expect not x=1 is committed
            end 1800",
        ),
        right("One of the other four, and A has stepped down"),
    ],
    explanation: "A hears from no majority, and steps down. The other four are a majority, and elect a leader in a new term. A keeps \
        asking for support but gets none, so its term stays the same. When the cut heals, it follows the new leader.",
    takeaway: "There are never two leaders in the same term.",
};

const UNCOMMITTED: Lesson = Lesson {
    title: "Written is not committed",
    introduction: "An entry is first written only (dashed), and later known to be committed (filled). In this scene the \
        network splits while a client is writing, and clients give up after one second.",
    scene: "clients wait 1000
        300 cut A B
        350 write x=7 at A
        1400 expect the write is unknown
        1500 write x=8 at C
        2490 expect B holds x=7
        2490 expect x=8 is committed
        2500 heal
        2500 pause
        2800 expect no log holds x=7
        2800 expect A has committed x=8
        end 2900",
    situation: "A and B were cut off, but A still wrote x=7 to both logs. Its client has given up. Meanwhile C, D and E elected a new \
        leader and committed x=8. The cut has just healed.",
    question: "What happens to x=7?",
    answers: &[
        right("A and B remove it from their logs"),
        wrong(
            "It came first, so it stays",
            "Being first isn't enough: it has to reach a majority. Here the cut comes 100 ms later, when x=7 is already committed.",
            "clients wait 1000
            350 write x=7 at A
            400 pause
            400 cut A B
            1500 write x=8 at C
            2500 heal
            2800 expect E has committed x=7
            end 2900",
        ),
        wrong(
            "The write with the latest clock time wins",
            "This never happens, because Raft compares terms and never clocks. Here A's clock is an hour ahead, and x=7 is \
                removed all the same.",
            "clients wait 1000
            clock A ahead 3600 s
            300 cut A B
            350 write x=7 at A
            1500 write x=8 at C
            2500 heal
            2500 pause
            2800 expect no log holds x=7
            end 2900",
        ),
        wrong(
            "Both writes end up in every log",
            "That happens if the client is still waiting. A removes the entry, but then sends x=7 again, to the new leader. It now \
                comes after x=8.",
            "300 cut A B
            350 write x=7 at A
            1500 write x=8 at C
            2500 heal
            2500 pause
            3200 expect E has committed x=8
            3200 expect x is 7
            end 3200",
        ),
    ],
    explanation: "The new leader has a different entry at that position, and the leader's log wins. No promise is broken: the client \
        was told “unknown”, never “succeeded”.",
    takeaway: "An entry that is not committed can disappear, even from several logs.",
};

const RETRY: Lesson = Lesson {
    title: "No answer",
    introduction: "The counter n is 0. A client asks B to add 1, and B passes the request to the leader. In this scene, the relay \
        that carries all messages reports crashes at once. B gives each request a number, which stays the same if it has to send it again.",
    scene: "on notifications
        300 add 1 to n at B
        when A has committed n+1: crash A
        when A has committed n+1: pause
        when A has committed n+1: expect not B has committed n+1
        900 expect B holds n+1 twice
        900 expect the write has succeeded
        900 expect n is 1
        end 1000",
    situation: "Server A committed n+1, and crashed before it could tell anyone. B has no answer, so it will send the request again to the \
        next leader.",
    question: "What is n after the retry?",
    answers: &[
        wrong(
            "0",
            "That needs the request to be lost for good. Here A crashes before anyone else has the entry, and B crashes before it \
                can retry.",
            "on notifications
            300 add 1 to n at B
            when A holds n+1: crash A B
            when A holds n+1: pause
            900 expect the write is unknown
            900 expect n is 0
            end 1000",
        ),
        right("1"),
        wrong(
            "2",
            "That happens if servers can't recognise a retry. In this changed scene they ignore the request numbers, so n+1 \
                counts twice, and the lab's checker reports an error.",
            "on notifications
            break retry-applied-twice
            300 add 1 to n at B
            when A has committed n+1: crash A
            when A has committed n+1: pause
            900 expect n is 2
            900 expect linearizability is violated",
        ),
        wrong(
            "The client can't find out",
            "That is true for a client that gives up too early. This one waits only 200 ms and is told “unknown”, although n is 1.",
            "on notifications
            clients wait 200
            300 add 1 to n at B
            when A has committed n+1: crash A
            when A has committed n+1: pause
            900 expect the write is unknown
            900 expect n is 1
            end 1000",
        ),
    ],
    explanation: "The new leader has the first n+1, and writes the retry as a second entry. Both carry the same request number, so \
        the servers skip the second and repeat the first answer.",
    takeaway: "A request without an answer may have succeeded, so only its number makes a retry safe.",
};

const STALE_READ: Lesson = Lesson {
    title: "Old news",
    introduction: "A read changes nothing, so it needs no log entry. But it must not return a value that was overwritten \
        before the read began. In this scene clients give up after one second.",
    scene: "clients wait 1000
        300 cut A
        1500 write x=2 at B
        1990 expect x=2 is committed
        2000 pause
        2000 read x at A
        2990 expect the read is waiting
        3010 expect the read has failed
        3200 read x at A stale
        3200 expect the read returns 0
        end 3300",
    situation: "Server A led until it was cut off. The others have since committed x=2, but A's copy still says 0. Now a client asks A for x.",
    question: "What does A answer?",
    answers: &[
        wrong(
            "0",
            "That takes a leader that trusts its own copy. Here A never steps down, and answers without asking a majority. The \
                checker reports an error, because x=2 had already succeeded.",
            "clients wait 1000
            off check-quorum
            break read-without-round
            300 cut A
            1500 write x=2 at B
            2000 pause
            2000 read x at A
            2100 expect the read returns 0
            2100 expect linearizability is violated",
        ),
        wrong(
            "2",
            "For that, a message has to reach A. Here the cut heals while the client is still waiting.",
            "clients wait 1000
            300 cut A
            1500 write x=2 at B
            2000 pause
            2000 read x at A
            2300 heal
            2700 expect the read returns 2
            end 2700",
        ),
        wrong(
            "An error, at once",
            "Some implementations of Raft do refuse at once. This one waits, because it can't tell lost messages from late \
                ones. Its clients get an error at once only if the server is down, as in this changed scene.",
            "clients wait 1000
            300 crash A
            1500 write x=2 at B
            2000 pause
            2000 read x at A
            2000 expect the read has failed
            end 2200",
        ),
        right("Nothing for a second, and then an error"),
    ],
    explanation: "Before it answers, A needs a leader to confirm with a majority that the copy is current. None does, so the read \
        fails. At the end, a client explicitly asks for A's own, possibly outdated copy (a stale read), and gets 0 at once.",
    takeaway: "Reads need a majority too.",
};

/// The scene up to its question, followed by `$rest`.
macro_rules! figure_8 {
    ($rest:literal) => {
        concat!(
            "off batching
            100 cut A B
            110 write x=2 at A
            200 crash A B
            200 heal
            375 timeout E
            when E leads: cut E
            480 crash D E
            480 heal
            500 restart A B
            510 timeout A
            560 timeout A
            when A knows that C has x=2: pause
            ",
            $rest
        )
    };
}

const FIGURE_8: Lesson = Lesson {
    title: "Three of five",
    introduction: "Each entry belongs to the term of the leader that wrote it, and a new leader \
        starts with an empty entry of its own term. A server votes only for a candidate whose last entry is at least as recent as \
        its own: terms are compared first.",
    scene: figure_8!(
        "when A knows that C has x=2: expect B holds x=2
            when A knows that C has x=2: expect not x=2 is committed
            when A knows that C has x=2: crash A B
            900 restart D E
            910 timeout E
            1900 expect E leads
            1900 expect not C holds x=2
            end 1900"
    ),
    situation: "In term 2, A wrote x=2 to two logs. In term 3, E led briefly, and wrote an entry that only it has. Now A leads again, \
        in term 4, and has just learned that C has x=2 as well.",
    question: "x=2 is on three of five disks, and the leader knows. Is it committed?",
    answers: &[
        wrong(
            "Yes, because it's on a majority",
            "Here A commits by your rule. Then A and B crash, and E wins the election, because its last entry is from a later term \
                than x=2. E doesn't have the committed entry, and the checker reports an error.",
            figure_8!(
                "break commit-prior-term
            when A knows that C has x=2: expect x=2 is committed
            when A knows that C has x=2: crash A B
            900 restart D E
            910 timeout E
            1900 expect leader completeness is violated"
            ),
        ),
        right("Not until an entry of A's current term is on a majority too"),
        wrong(
            "Not until all five have it",
            "Raft never waits for all servers. Here A doesn't crash: its entry of term 4 reaches C, and that commits x=2 while D and \
                E are still down.",
            figure_8!(
                "900 expect x=2 is committed
            900 expect not D holds x=2
            end 900"
            ),
        ),
    ],
    explanation: "A and B crash. E's last entry is from term 3, which beats C's from term 2, so E is elected and C has to remove x=2. \
        If A's entry of term 4 had reached C, E could not have won. This scene is Figure 8 of the Raft paper.",
    takeaway: "A leader commits by counting copies only for entries of its own term; earlier entries are committed along with them.",
};
